// The outages of all Services in lanes, over a lane for each person.
import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { Loaded } from "../data.ts";
import type { Stretch } from "../history.ts";
import { type Mark, marksByActor } from "../model/activity.ts";
import { durationOf, type Explained, type Outages as Found, type Lane, lanesOf, type Outage } from "../model/causes.ts";
import { visible } from "../model/change.ts";
import { type Filter, matches } from "../model/filter.ts";
import { type Selected, sameObject } from "../model/selected.ts";
import { plural } from "../model/words.ts";
import { OutageBars, Ticks } from "./axis.tsx";
import { Causes, GapNotes } from "./causes.tsx";
import { useShared } from "./context.ts";
import { Dots } from "./dots.tsx";
import { When } from "./links.tsx";
import { Problem } from "./problem.tsx";
import { Zoom } from "./zoom.tsx";

const fewLanes = 10;
const people = 8;
const fewListed = 10;

const serviceOf = (o: Explained): Selected => ({ kind: "Service", ns: o.namespace ?? "", name: o.name });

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
  const { address, go } = useShared();
  const selected = { kind: "Service", ns, name };
  const label = (
    <button type="button" class="link" title={`${name} in ${ns}`} onClick={() => go({ selected })}>
      {name} <span class="quiet">{ns}</span>
    </button>
  );
  return (
    <Row label={label} stretch={stretch} own={sameObject(selected, address.selected)}>
      <OutageBars outages={outages} stretch={stretch} />
    </Row>
  );
}

function Lanes({ outages, marks, stretch }: { outages: Outage[]; marks: Mark[]; stretch: Stretch }) {
  const { address } = useShared();
  const [all, setAll] = useState(false);
  const lanes = lanesOf(outages);
  const suspects = useMemo(() => outages.flatMap((o) => o.likely ?? []), [outages]);
  const actors = useMemo(() => marksByActor(marks, suspects, people), [marks, suspects]);
  const then = address.moment ? (address.moment.time - stretch.since) / (stretch.until - stretch.since) : -1;
  return (
    <div class="lanes">
      <div class="lines" aria-hidden="true">
        {then >= 0 && then <= 1 && <i style={{ left: `${then * 100}%` }} />}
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
          <Dots causes={suspects} marks={own} stretch={stretch} />
        </Row>
      ))}
      <div class="lane">
        <span />
        <Ticks stretch={stretch} share={0.45} />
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
  found: Loaded<Found>;
}

export function Outages({ stretch, marks, filter, found: { value, error, other } }: Props) {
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
          <li class="partial">fewer ready pods than desired</li>
          <li class="cause">likely cause</li>
        </ul>
      </header>
      {error !== undefined && <Problem error={error} what="The outages cannot be read" />}
      {!value && !error && <p class="quiet">Searching the history…</p>}
      {value && (
        <div class={other ? "other" : ""}>
          {!outages.length && <p>No outage was {value.notRecorded ? "recorded" : "found"} in this period.</p>}
          <Lanes outages={outages} marks={marks} stretch={stretch} />
          <GapNotes of={value} what="outage" />
          <Listed outages={outages} />
        </div>
      )}
    </section>
  );
}
