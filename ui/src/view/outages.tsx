// The outages of all Services in lanes, over a lane for each person.
import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { ask } from "../api.ts";
import { useLoaded } from "../data.ts";
import { iso, type Scope, type Stretch } from "../history.ts";
import { type Mark, marksByActor } from "../model/activity.ts";
import {
  durationOf,
  type Explained,
  extentOf,
  type Outages as Found,
  type Gaps,
  joinOutages,
  type Lane,
  lanesOf,
  type Outage,
} from "../model/causes.ts";
import { visible } from "../model/change.ts";
import { type Filter, matches } from "../model/filter.ts";
import { type Selected, sameObject } from "../model/selected.ts";
import { showTime, timeAt } from "../model/time.ts";
import { plural } from "../model/troubles.ts";
import { Causes, GapNotes } from "./causes.tsx";
import { useShared } from "./context.ts";
import { Dots } from "./dots.tsx";
import { When } from "./links.tsx";
import { Problem } from "./problem.tsx";
import { Zoom } from "./zoom.tsx";

const fewLanes = 10;
const mostAnswers = 4;
const people = 8;
const fewListed = 10;

const serviceOf = (o: Explained): Selected => ({ kind: "Service", ns: o.namespace ?? "", name: o.name });

async function askOutages(params: Scope, signal: AbortSignal): Promise<Found> {
  const { items, partial, ...gaps } = await ask<Gaps & { items: Explained[]; partial?: Explained[] }>(
    "logship/past/outages",
    { params, signal },
  );
  const outages = [
    ...(partial ?? []).map((o) => ({ ...o, partial: true })),
    ...items.map((o) => ({ ...o, partial: false })),
  ];
  return { ...gaps, outages };
}

/** One answer reads only so much of the log; the next goes on before it. */
async function loadOutages(s: Stretch, namespace: string, signal: AbortSignal): Promise<Found> {
  const params = { namespace, since: iso(s.since) };
  let found = await askOutages({ ...params, until: s.open ? "" : iso(s.until) }, signal);
  for (let answers = 1; found.searchedFrom && answers < mostAnswers; answers++)
    found = joinOutages(found, await askOutages({ ...params, until: String(found.searchedFrom.revision) }, signal));
  return found;
}

function Row({
  label,
  stretch,
  own,
  children,
}: {
  label: ComponentChildren;
  stretch: Stretch;
  own?: boolean;
  children: ComponentChildren;
}) {
  return (
    <div class={own ? "lane chosen" : "lane"}>
      <p>{label}</p>
      <Zoom stretch={stretch} look="way">
        {children}
      </Zoom>
    </div>
  );
}

function ServiceLane({ lane: { ns, name, outages }, stretch }: { lane: Lane; stretch: Stretch }) {
  const { now, address, go } = useShared();
  const selected = { kind: "Service", ns, name };
  const label = (
    <button type="button" class="link" title={`${name} in ${ns}`} onClick={() => go({ selected })}>
      {name} <span class="quiet">{ns}</span>
    </button>
  );
  return (
    <Row label={label} stretch={stretch} own={sameObject(selected, address.selected)}>
      {outages.map((o) => {
        const [from, to] = extentOf(o, stretch.since, stretch.until);
        return (
          <i
            key={`${o.partial}/${o.from.revision}`}
            class={o.partial ? "outage partial" : "outage"}
            style={{ left: `${from * 100}%`, width: `${(to - from) * 100}%` }}
            title={`${showTime(Date.parse(o.from.time), now)} ${durationOf(o)}: ${visible(o.text)}`}
          />
        );
      })}
    </Row>
  );
}

function Lanes({ outages, marks, stretch }: { outages: Outage[]; marks: Mark[]; stretch: Stretch }) {
  const { now, address } = useShared();
  const [all, setAll] = useState(false);
  const lanes = lanesOf(outages);
  const suspects = useMemo(() => outages.flatMap((o) => o.likely ?? []), [outages]);
  const actors = useMemo(() => marksByActor(marks, suspects, people), [marks, suspects]);
  const partAt = (ms: number): number => (ms - stretch.since) / (stretch.until - stretch.since);
  const lines: [string, number][] = suspects.map((s) => ["cause", partAt(Date.parse(s.time))]);
  if (address.moment) lines.push(["then", partAt(address.moment.time)]);
  return (
    <div class="lanes">
      <div class="lines" aria-hidden="true">
        {lines.map(
          ([look, at], i) => at >= 0 && at <= 1 && <i key={i} class={look} style={{ left: `${at * 100}%` }} />,
        )}
      </div>
      {lanes.slice(0, all ? undefined : fewLanes).map((lane) => (
        <ServiceLane key={`${lane.ns}/${lane.name}`} lane={lane} stretch={stretch} />
      ))}
      {lanes.length > fewLanes && (
        <button type="button" class="link" onClick={() => setAll(!all)}>
          {all ? "Show fewer" : `Show all ${lanes.length}`}
        </button>
      )}
      {actors.length > 0 && <h3>Changes by</h3>}
      {actors.map(([actor, own]) => (
        <Row key={actor} label={<span title={actor}>{actor}</span>} stretch={stretch}>
          <Dots marks={own} stretch={stretch} />
        </Row>
      ))}
      <div class="lane">
        <span />
        <p class="times">
          {[0, 0.5, 1].map((part) => (
            <span key={part}>{showTime(timeAt(stretch, part), now)}</span>
          ))}
        </p>
      </div>
    </div>
  );
}

/** The same in words, the newest first; of a Service that is chosen, with all that may have caused them. */
function Listed({ outages }: { outages: Outage[] }) {
  const { selected } = useShared().address;
  const [count, setCount] = useState(fewListed);
  const own = outages.filter((o) => sameObject(serviceOf(o), selected));
  const listed = (own.length ? own : outages).toSorted((a, b) => b.from.revision - a.from.revision);
  return (
    <>
      <ol>
        {listed.slice(0, count).map((o) => (
          <li class="finding" key={`${o.namespace}/${o.name}/${o.partial}/${o.from.revision}`}>
            <h3>{visible(o.text)}</h3>
            <p class="quiet">
              In {o.namespace}, since <When {...o.from} /> {durationOf(o)}
            </p>
            <Causes of={o} brief={!own.length} />
          </li>
        ))}
      </ol>
      {listed.length > count && (
        <button type="button" class="link" onClick={() => setCount(4 * count)}>
          {plural(listed.length - count, "earlier outage")}
        </button>
      )}
    </>
  );
}

interface Props {
  stretch: Stretch;
  marks: Mark[];
  filter: Filter;
  version: unknown;
}

export function Outages({ stretch, marks, filter, version }: Props) {
  const load = (signal: AbortSignal) => loadOutages(stretch, filter.ns, signal);
  const { value, error, other } = useLoaded(`${stretch.name}/${filter.ns}`, load, stretch.open && version);
  const outages = useMemo(
    () => value?.outages.filter((o) => matches({ ...filter, kind: undefined }, [], o.namespace ?? "", [o.name])) ?? [],
    [value, filter],
  );
  return (
    <section class="card outages" aria-labelledby="outages-title">
      <header>
        <h2 id="outages-title">Outages</h2>
        <ul class="legend" aria-hidden="true">
          <li class="failing">no endpoints</li>
          <li class="partial">fewer than wanted</li>
          <li class="cause">likely cause</li>
        </ul>
      </header>
      {error !== undefined && <Problem error={error} what="The outages cannot be read" />}
      {!value && !error && <p class="quiet">Looking through the log…</p>}
      {value && (
        <div class={other ? "other" : ""}>
          {!outages.length && <p>No outage was found in this time.</p>}
          <Lanes outages={outages} marks={marks} stretch={stretch} />
          <GapNotes of={value} what="outage" />
          <Listed outages={outages} />
        </div>
      )}
    </section>
  );
}
