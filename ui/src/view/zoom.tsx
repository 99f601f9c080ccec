import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Stretch } from "../history.ts";
import { showSpan, showTime, spanBetween, timeAt } from "../model/time.ts";
import { useShared } from "./context.ts";

const slip = 5; // pixels: less is a click

/** An area along the time line: dragging over it shows that stretch larger, and a click shows that moment. */
export function Zoom({ stretch, look, children }: { stretch: Stretch; look: string; children?: ComponentChildren }) {
  const { now, go, mayTravel } = useShared();
  const [drag, setDrag] = useState<{ from: number; to: number }>();
  const areaOf = (event: PointerEvent): DOMRect => (event.currentTarget as Element).getBoundingClientRect();
  const partOf = (event: PointerEvent): number =>
    Math.max(0, Math.min(1, (event.clientX - areaOf(event).left) / areaOf(event).width));
  const begin = (event: PointerEvent): void => {
    if (event.button || (event.target as Element).closest("button")) return;
    (event.currentTarget as Element).setPointerCapture(event.pointerId);
    setDrag({ from: partOf(event), to: partOf(event) });
  };
  const end = (event: PointerEvent): void => {
    if (!drag) return;
    const to = partOf(event);
    setDrag(undefined);
    if (Math.abs(to - drag.from) * areaOf(event).width >= slip) go({ span: spanBetween(stretch, drag.from, to) });
    else if (mayTravel) go({ moment: { time: timeAt(stretch, to) } });
  };
  const [left, right] = drag ? [Math.min(drag.from, drag.to), Math.max(drag.from, drag.to)] : [0, 0];
  return (
    <div
      class={`zoom ${look}`}
      onPointerDown={begin}
      onPointerMove={(event) => drag && setDrag({ ...drag, to: partOf(event) })}
      onPointerUp={end}
      onPointerCancel={() => setDrag(undefined)}
    >
      {children}
      {right > left && (
        <div class="dragged" style={{ left: `${left * 100}%`, width: `${(right - left) * 100}%` }}>
          {showTime(timeAt(stretch, left), now)} + {showSpan(timeAt(stretch, right) - timeAt(stretch, left))}
        </div>
      )}
    </div>
  );
}
