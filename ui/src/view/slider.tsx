import { useMemo } from "preact/hooks";
import { useLoaded } from "../data.ts";
import { loadChanges, type Scope, type Stretch } from "../history.ts";
import type { Mark } from "../model/activity.ts";
import type { Outage, Suspect } from "../model/causes.ts";
import {
  heights,
  type Moment,
  ranges,
  type Span,
  showAgo,
  showSpan,
  showTime,
  showZone,
  stepOfTime,
  timeOfStep,
  zoomed,
} from "../model/time.ts";
import { OutageBars, Ticks } from "./axis.tsx";
import { useShared } from "./context.ts";
import { Dots } from "./dots.tsx";
import { GapBars } from "./recording.tsx";
import { Zoom } from "./zoom.tsx";

function Bars({ stretch, chosen }: { stretch: Stretch; chosen: number }) {
  const bars = useMemo(() => heights(stretch), [stretch]);
  const draw = (from: number, to: number): string =>
    bars
      .slice(from, to)
      .map((h, i) => (h ? `M${from + i + 0.15} 1V${(1 - h).toFixed(3)}h.7V1z` : ""))
      .join("");
  return (
    <svg class="bars" viewBox={`0 0 ${bars.length} 1`} preserveAspectRatio="none" aria-hidden="true">
      <path class="before" d={draw(0, chosen)} />
      <path class="after" d={draw(chosen, bars.length)} />
    </svg>
  );
}

/** The changes before and after a moment. One at the moment itself is neither. */
async function loadNeighbours(scope: Scope, moment: Moment | undefined, signal: AbortSignal) {
  const beside = (by: number): Moment | undefined =>
    moment?.revision ? { ...moment, revision: Math.max(1, moment.revision + by) } : moment;
  const sides = [{ until: beside(-1) }, ...(moment ? [{ after: beside(1) }] : [])];
  const lists = await Promise.all(sides.map((side) => loadChanges({ ...side, scope, count: 1 }, signal)));
  return lists.map(({ items: [c] }) => c && { time: Date.parse(c.time), revision: c.revision });
}

/** Moves to the neighbouring change of a person. `newest` changes when there is another one. */
function Jump({ scope, newest }: { scope: Scope; newest: unknown }) {
  const { address, go } = useShared();
  const key = JSON.stringify([scope, address.moment]);
  const near = useLoaded(key, (signal) => loadNeighbours(scope, address.moment, signal), newest);
  const [before, after] = near.value ?? [];
  const button = (moment: Moment | undefined, sign: string, name: string) => (
    <button
      type="button"
      disabled={!moment}
      onClick={() => !near.other && go({ moment })}
      aria-disabled={near.other}
      title={name}
      aria-label={name}
    >
      {sign}
    </button>
  );
  return (
    <span class="jump">
      {button(before, "‹", "Previous change")}
      {button(after, "›", "Next change")}
    </span>
  );
}

interface Props {
  stretch: Stretch | undefined;
  span: Span;
  marks: Mark[]; // people's changes
  routine: Mark[];
  cut: boolean; // the oldest marks are missing
  scope: Scope; // of the marks
  outages: Outage[];
  causes: Suspect[];
}

export function Slider({ stretch, span, marks, routine, cut, scope, outages, causes }: Props) {
  const { now, address, go, mayTravel } = useShared();
  const { moment } = address;
  const steps = stretch ? stretch.revisions.length - 1 : 240;
  const step = stretch && moment ? stepOfTime(stretch, moment.time) : steps;
  const move = (to: number): void => {
    if (!stretch) return;
    const time = Math.round(timeOfStep(stretch, to));
    const revision = stretch.revisions[to] ?? 0;
    const then = revision < stretch.first.revision ? stretch.first : { time, revision };
    go({ moment: to === steps && stretch.open ? undefined : then });
  };
  const zoom = (factor: number, sign: string, name: string) => (
    <button
      type="button"
      disabled={!stretch}
      title={name}
      aria-label={name}
      onClick={() => stretch && go({ span: zoomed(stretch, factor, moment?.time, stretch.open ? stretch.until : now) })}
    >
      {sign}
    </button>
  );
  const spoken = moment ? `${showTime(moment.time, now)}, ${showAgo(moment.time, now)}` : "now, live";
  return (
    <section class="slider" aria-label="Time">
      <div class="track">
        {stretch && (
          <Zoom stretch={stretch} look="over-bars">
            <Bars stretch={stretch} chosen={step} />
            <GapBars stretch={stretch} />
            <OutageBars outages={outages} stretch={stretch} />
            <Dots causes={causes} stretch={stretch} marks={routine} routine />
            <Dots causes={causes} stretch={stretch} marks={marks} />
            {mayTravel && <i class="needle" style={{ left: `${(step / steps) * 100}%` }} />}
          </Zoom>
        )}
        {mayTravel && (
          <input
            type="range"
            min={0}
            max={steps}
            value={step}
            disabled={!stretch}
            aria-label="Point in time"
            aria-valuetext={spoken}
            onInput={(event) => move(event.currentTarget.valueAsNumber)}
          />
        )}
        {stretch && <Ticks stretch={stretch} share={0.7} />}
      </div>
      <div class="tools">
        {mayTravel && <Jump scope={scope} newest={marks[0]?.revision} />}
        <select
          aria-label="Time range"
          value={span.until ? "" : String(span.ms)}
          onChange={(event) => go({ span: { ms: Number(event.currentTarget.value) } })}
        >
          {span.until && <option value="">{showSpan(span.ms)}</option>}
          {ranges.map((r) => (
            <option key={r.label} value={String(r.ms)}>
              {r.label}
            </option>
          ))}
        </select>
        <span class="jump">
          {zoom(3, "−", "Zoom out")}
          {zoom(1 / 3, "+", "Zoom in")}
        </span>
        <p class="end">
          {stretch && `until ${stretch.open ? "now" : showTime(stretch.until, now)} · ${showZone(stretch.until)}`}
        </p>
      </div>
      {cut && <p class="quiet">There are too many changes. Zoom in to see the older dots.</p>}
    </section>
  );
}
