import { useDiagnosis } from "../diagnosis.ts";
import { visible } from "../model/change.ts";
import { type Selected, scopeOf } from "../model/selected.ts";
import { Causes, GapNotes } from "./causes.tsx";
import { IncidentCard, IncidentLine } from "./incident.tsx";
import { Problem } from "./problem.tsx";

interface Props {
  selected: Selected;
  revision: number | undefined; // undefined: now
  version: unknown;
}

/** Shows the incidents of one object in full. */
export function Broke({ selected, revision, version }: Props) {
  const { value, error, other } = useDiagnosis({ ...scopeOf(selected), until: revision?.toString() }, version);
  if (error) return <Problem error={error} what="The diagnosis cannot be read" />;
  if (!value) return <p class="quiet">Searching the history…</p>;
  const unseen = value.items.find((s) => s.reason === "unseen");
  return (
    <div class={other ? "incidents other" : "incidents"}>
      {!value.items.length && !value.incomplete && (
        <p>It had no {value.notRecorded && "recorded "}symptom in the preceding hour.</p>
      )}
      {unseen && <h3>{visible(unseen.text)}</h3>}
      {unseen && [unseen.likely, unseen.possible, unseen.sameTime].some((list) => list?.length) && (
        <Causes of={unseen} />
      )}
      <ol>
        {value.incidents.map((incident) =>
          incident.state === "intended" ? (
            <IncidentLine key={incident.key} incident={incident} />
          ) : (
            <IncidentCard key={incident.key} incident={incident} full />
          ),
        )}
      </ol>
      <GapNotes of={value} what="symptom" />
    </div>
  );
}
