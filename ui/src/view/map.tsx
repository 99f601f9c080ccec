import type { RefObject } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { type Filter, narrowsObjects } from "../model/filter.ts";
import { describeGroup, type Grouping, groupPods } from "../model/groups.ts";
import { hit, type Layout, layOut } from "../model/layout.ts";
import { Health, type Overview, podText } from "../model/overview.ts";
import { type Selected, sameObject } from "../model/selected.ts";
import { plural } from "../model/words.ts";
import { Choice } from "./choice.tsx";
import { drawPods } from "./pixels.ts";

interface Props {
  overview: Overview;
  filter: Filter;
  selected: Selected | undefined;
  select: (s: Selected | undefined) => void;
}

const kinds: { health: Health; name: string; text: string }[] = [
  { health: Health.failing, name: "failing", text: "failing" },
  { health: Health.waiting, name: "waiting", text: "not ready" },
  { health: Health.well, name: "well", text: "running" },
  { health: Health.leaving, name: "leaving", text: "ending" },
  { health: Health.finished, name: "finished", text: "completed" },
];

/** The page's colours by health, which follow the light or dark appearance. */
function colours(element: Element): string[] {
  const style = getComputedStyle(element);
  const all: string[] = [];
  for (const kind of kinds) all[kind.health] = style.getPropertyValue(`--${kind.name}`).trim();
  return all;
}

function useWidth(): [RefObject<HTMLDivElement | null>, number] {
  const ref = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    if (!ref.current) return;
    const observer = new ResizeObserver(([entry]) => entry && setWidth(Math.floor(entry.contentRect.width)));
    observer.observe(ref.current);
    return () => observer.disconnect();
  }, []);
  return [ref, width];
}

/** Draws again when the appearance changes. */
function useAppearance(): boolean {
  const query = useMemo(() => matchMedia("(prefers-color-scheme: dark)"), []);
  const [dark, setDark] = useState(query.matches);
  useEffect(() => {
    const change = (): void => setDark(query.matches);
    query.addEventListener("change", change);
    return () => query.removeEventListener("change", change);
  }, [query]);
  return dark;
}

/** One stop for the Tab key; the arrow keys go from group to group. */
function moveFocus(event: KeyboardEvent, layout: Layout): void {
  const all = [...(event.currentTarget as Element).querySelectorAll<HTMLElement>("button[data-group]")];
  const at = all.indexOf(document.activeElement as HTMLElement);
  const here = layout.boxes[at];
  if (!here) return;
  const centre = here.x + here.width / 2;
  const distance = (i: number): number => {
    const box = layout.boxes[i];
    return box ? Math.abs(box.y - here.y) * 10 + Math.abs(box.x + box.width / 2 - centre) : Number.POSITIVE_INFINITY;
  };
  const rows = (side: (y: number) => boolean): number | undefined =>
    all
      .map((_, i) => i)
      .filter((i) => side(layout.boxes[i]?.y ?? here.y))
      .sort((a, b) => distance(a) - distance(b))[0];
  const targets: Record<string, number | undefined> = {
    ArrowRight: at + 1,
    ArrowLeft: at - 1,
    ArrowDown: rows((y) => y > here.y),
    ArrowUp: rows((y) => y < here.y),
    Home: 0,
    End: all.length - 1,
  };
  if (!(event.key in targets)) return;
  event.preventDefault();
  all[targets[event.key] ?? at]?.focus();
}

const groupings: [Grouping, string][] = [
  ["nodes", "Node"],
  ["workloads", "Workload"],
];
const labelled = 3000; // more groups are drawn, but have no label

export function ClusterMap({ overview, filter, selected, select }: Props) {
  const [grouping, setGrouping] = useState<Grouping>("nodes");
  const [ref, width] = useWidth();
  const canvas = useRef<HTMLCanvasElement>(null);
  const [tip, setTip] = useState<{ x: number; y: number; text: string }>();
  const dark = useAppearance();
  const groups = useMemo(() => groupPods(overview, grouping, filter), [overview, grouping, filter]);
  const layout = useMemo(() => {
    const sizes = groups.map((g) => ({ pods: g.pods.length, section: g.section }));
    return layOut(sizes, Math.max(width, 200), Math.max(560, window.innerHeight * 0.8));
  }, [groups, width]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: the appearance changes the colours
  useLayoutEffect(() => {
    if (canvas.current && width) drawPods(canvas.current, overview, groups, layout, width, colours(canvas.current));
  }, [overview, groups, layout, width, dark]);

  const podAt = (event: MouseEvent): { pod: number | undefined; x: number; y: number } => {
    const area = ref.current?.getBoundingClientRect();
    const x = event.clientX - (area?.left ?? 0);
    const y = event.clientY - (area?.top ?? 0);
    const found = hit(layout, x, y);
    return { pod: found && groups[found.group]?.pods[found.pod], x, y };
  };
  const objectOf = (pod: number): Selected => ({
    kind: "Pod",
    ns: overview.namespaces[overview.podNamespace[pod] ?? 0] ?? "",
    name: overview.podName[pod] ?? "",
  });
  const point = (event: MouseEvent): void => {
    const { pod, x, y } = podAt(event);
    setTip(pod === undefined ? undefined : { x, y, text: `${overview.podName[pod]}: ${podText(overview, pod)}` });
  };
  /** The group's own button has had the click already; a pod in it counts more. */
  const click = (event: MouseEvent): void => {
    const { pod } = podAt(event);
    if (event.detail && pod !== undefined) select(objectOf(pod));
  };
  const chosen = groups.findIndex((g) => g.about && sameObject(g.about, selected));
  return (
    <section class="card map" aria-labelledby="map-title">
      <header>
        <h2 id="map-title">Pods by</h2>
        <Choice name="Pods by" options={groupings} value={grouping} choose={setGrouping} />
        {narrowsObjects(filter) && (
          <span class="quiet" role="status">
            {groups.reduce((sum, g) => sum + g.pods.length, 0).toLocaleString("en")} of {plural(overview.count, "pod")}{" "}
            match the filter
          </span>
        )}
        <ul class="legend" aria-hidden="true">
          {kinds.slice(0, 4).map((k) => (
            <li key={k.name} class={k.name}>
              {k.text}
            </li>
          ))}
        </ul>
      </header>
      {/* biome-ignore lint/a11y/noStaticElementInteractions: the buttons within do the same for the keyboard */}
      <div
        class="canvas"
        ref={ref}
        style={{ height: `${layout.height}px` }}
        onKeyDown={(event) => moveFocus(event, layout)}
        onMouseMove={point}
        onMouseLeave={() => setTip(undefined)}
        onClick={click}
      >
        {layout.headings.map((h) => (
          <h3 key={h.text} style={{ top: `${h.y}px` }}>
            {h.text}
          </h3>
        ))}
        {width > 0 &&
          groups.slice(0, labelled).map((group, i) => {
            const box = layout.boxes[i];
            if (!box) return null;
            const place = {
              left: `${box.x}px`,
              top: `${box.y}px`,
              width: `${box.width}px`,
              height: `${box.height}px`,
            };
            return (
              <button
                type="button"
                data-group
                key={`${group.section}/${group.about?.kind}/${group.label}`}
                class={group.alarm ? "group alarm" : "group"}
                tabIndex={i === Math.max(0, chosen) ? 0 : -1}
                aria-pressed={i === chosen}
                aria-label={`${group.label}: ${describeGroup(overview, group)}`}
                disabled={!group.about}
                style={place}
                onClick={() => select(group.about)}
              >
                {group.label}
                {group.closed && <i>closed</i>}
              </button>
            );
          })}
        <canvas ref={canvas} />
        {tip && (
          <div
            class="tip"
            aria-hidden="true"
            style={{ left: `${Math.min(tip.x, width - 220)}px`, top: `${tip.y + 16}px` }}
          >
            {tip.text}
          </div>
        )}
      </div>
    </section>
  );
}
