// The view for triage: a card for each new problem, and one line for everything else.
import { useState } from "preact/hooks";
import type { Loaded } from "../data.ts";
import type { Diagnosed } from "../diagnosis.ts";
import { visible } from "../model/change.ts";
import { type Filter, matches } from "../model/filter.ts";
import { type Incident, objectOf } from "../model/incidents.ts";
import { gapsAt } from "../model/recording.ts";
import { plural } from "../model/words.ts";
import { GapNotes } from "./causes.tsx";
import { useShared } from "./context.ts";
import { IncidentCard, IncidentLine, Severity } from "./incident.tsx";
import { Problem } from "./problem.tsx";

const mostCards = 6; // Each card may read a container's log.

const groups = [
  { name: "problem", title: "More new problems", open: true },
  { name: "known", title: "Chronic and recurring", open: true },
  { name: "minor", title: "Minor", open: false },
  { name: "intended", title: "Intended changes", open: false },
  { name: "ended", title: "Ended", open: false },
  { name: "muted", title: "Muted", open: false },
] as const;

function Group({ of, incidents }: { of: (typeof groups)[number]; incidents: Incident[] }) {
  const [open, setOpen] = useState<boolean>(of.open);
  if (!incidents.length) return null;
  return (
    <section class="folded" aria-label={of.title}>
      <h2>
        <button type="button" class="plain" aria-expanded={open} onClick={() => setOpen(!open)}>
          {of.title} ({incidents.length})
        </button>
      </h2>
      {open && (
        <ol class="card">
          {incidents.map((incident) => (
            <IncidentLine key={incident.key} incident={incident} />
          ))}
        </ol>
      )}
    </section>
  );
}

export function Incidents({
  diagnosis: { value, error, other },
  filter,
}: {
  diagnosis: Loaded<Diagnosed>;
  filter: Filter;
}) {
  const { kinds, mutes, mayAsk, recording, address } = useShared();
  if (!mayAsk("what-broke")) return <p class="quiet">Incidents need permission to read the history.</p>;
  // The master has selected the namespace, and may have added a node on which it depends.
  const fits = ({ symptoms }: Incident): boolean =>
    symptoms.some((s) => matches({ ...filter, ns: "" }, [objectOf(s, kinds)?.kind ?? ""], s.namespace ?? "", [s.name]));
  const all = value?.incidents ?? [];
  const incidents = all.filter(fits);
  const cards = incidents.filter((i) => i.state === "problem").slice(0, mostCards);
  const lines = incidents.slice(cards.length);
  const isCalm =
    value &&
    !error &&
    !other &&
    !value.incomplete &&
    !gapsAt(recording, address.moment?.time).length &&
    all[0]?.state !== "problem";
  return (
    <section class={other ? "incidents other" : "incidents"} aria-label="Incidents">
      {error !== undefined && <Problem error={error} what="The incidents cannot be read" />}
      {!value && !error && <p class="quiet">Searching the history…</p>}
      {value && <GapNotes of={value} what="symptom" />}
      {incidents.length < all.length && (
        <p class="limits">The filter hides {plural(all.length - incidents.length, "incident")}.</p>
      )}
      {isCalm && (
        <p class="card">
          No new problem was found{filter.ns && ` in ${visible(filter.ns)}`}
          {value.notRecorded && ", as far as it was recorded"}.
        </p>
      )}
      {cards.length > 0 && (
        <ol>
          {cards.map((incident) => (
            <IncidentCard key={incident.key} incident={incident} />
          ))}
        </ol>
      )}
      {groups.map((group) => (
        <Group
          key={group.name}
          of={group}
          incidents={lines.filter((i) => (mutes.has(i) ? "muted" : i.state) === group.name)}
        />
      ))}
    </section>
  );
}

/** Leads from the pods to the incidents, in a single line. */
export function WorstProblem({ problems: [worst, ...others] }: { problems: Incident[] }) {
  const { go } = useShared();
  if (!worst) return null;
  return (
    <button type="button" class="worst" onClick={() => go({ view: "incidents" })}>
      <Severity incident={worst} />
      <span class="text">{visible(worst.symptoms[0].text)}</span>
      <span class="onward">{others.length ? `and ${others.length} more` : "Show"} ›</span>
    </button>
  );
}
