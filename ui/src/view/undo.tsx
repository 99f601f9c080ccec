// The dialog that previews an undo, applies it, and then reports whether the incident has ended.
import { useState } from "preact/hooks";
import { type Loaded, useLoaded } from "../data.ts";
import { pastCommand } from "../destination.ts";
import type { Diagnosed } from "../diagnosis.ts";
import { showActor, visible } from "../model/change.ts";
import { type Incident, remaining } from "../model/incidents.ts";
import { fieldLabel } from "../model/labels.ts";
import { neededGroups, type StaleGroup, staleGroupOf, staleOf } from "../model/stale.ts";
import { showSpan } from "../model/time.ts";
import { cascadesOf, needsValues, type Step, skipConflicts, type UndoRequest, warningsOf } from "../model/undo.ts";
import { plural, shellCommand } from "../model/words.ts";
import { replaceStale } from "../replace.ts";
import { carryOut, previewUndo } from "../undo.ts";
import { DeletionWarning } from "./causes.tsx";
import { Fields } from "./change.tsx";
import { useShared } from "./context.ts";
import { Dialog } from "./dialog.tsx";
import { Problem } from "./problem.tsx";
import { ReadConsent } from "./reveal.tsx";
import { StaleList, StaleOffers } from "./stale.tsx";

const patienceMs = 120_000;
const settleMs = 10_000;

const verbs = {
  change: ["Change", "Changed"],
  create: ["Create", "Created"],
  delete: ["Delete", "Deleted"],
  none: ["Skip", "Skipped"],
};

interface Result {
  began: number;
  at: number;
  failures: Map<string, string>; // by the key of the step
  notes: string[];
}

function StepEntry({ step, result }: { step: Step; result: Result | undefined }) {
  const failure = result?.failures.get(step.key);
  const authors = [...new Set(step.authors?.map(showActor))].join(", ");
  return (
    <li>
      <p>
        {verbs[step.action][result && !failure ? 1 : 0]} <b>{visible(step.title)}</b>
        {step.namespace && ` in ${step.namespace}`}
        {step.reason
          ? `: ${visible(step.reason)}`
          : authors && <span class="quiet"> · undoes a change by {authors}</span>}
      </p>
      <Fields fields={step.fields} />
      {step.stays?.map(({ path, by }) => (
        <p key={path} class="quiet">
          Kept, because {by ? showActor(by) : "someone"} changed it since: {visible(fieldLabel(path)) || "the object"}
        </p>
      ))}
      {step.warning && !step.reason && <p class="limits">{visible(step.warning)}</p>}
      {step.conflict && !step.reason && <p class="error">Warning: {visible(step.conflict)}</p>}
      {failure && <p class="error">This failed: {visible(failure)}</p>}
    </li>
  );
}

/** Follows the same list of incidents as the cards, so that waiting adds no load. */
function Outcome({
  incident,
  result,
  diagnosis,
}: {
  incident: Incident;
  result: Result;
  diagnosis: Loaded<Diagnosed>;
}) {
  const { now } = useShared();
  const { value, other } = diagnosis;
  const left = remaining(incident, value?.items ?? []);
  const waited = Math.max(0, now - result.at);
  const current = value && !other && !value.more && !value.incomplete && value.asked >= result.began;
  // A container that crashes looks healthy for a moment after each start.
  const crashed = incident.symptoms.some((s) => s.pods?.some((p) => p.container));
  const settled = !crashed || waited >= settleMs;
  const [look, text] =
    current && !left.length && settled
      ? ["good", "The incident has ended."]
      : waited < patienceMs
        ? ["", `Waiting for the incident to end… ${showSpan(waited)}`]
        : ["bad", `The incident has not ended after ${showSpan(waited)}.`];
  return (
    <p class={`outcome ${look}`} role="status">
      {text}
      {left[0] && <span>{visible(left[0].text)}</span>}
    </p>
  );
}

interface Props {
  request: UndoRequest;
  diagnosis: Loaded<Diagnosed>;
  close: () => void;
}

export function Undo({ request, diagnosis, close }: Props) {
  const { incident, revisions } = request;
  const [reveal, setReveal] = useState(false);
  const {
    value: loaded,
    error,
    loading,
  } = useLoaded(`${revisions}/${reveal}`, async () => ({ reveal, ...(await previewUndo({ ...request, reveal })) }));
  const value = loaded?.reveal === reveal ? loaded : undefined;
  const [choice, agree] = useState<StaleGroup[]>();
  const [force, setForce] = useState(false);
  const [replaced, setReplaced] = useState<{ text: string; failed: boolean }[]>([]);
  const [replacing, setReplacing] = useState(false);
  const [working, setWorking] = useState(false);
  const [result, setResult] = useState<Result>();
  const checked = value?.steps ?? [];
  const steps = force ? checked : skipConflicts(checked);
  const active = steps.filter((s) => s.action !== "none");
  const unread = reveal ? [] : steps.filter(needsValues);
  const deletes = active.filter((s) => s.action === "delete").map((s) => s.title);
  const stale = staleOf(value?.plan.staleObjects ?? [], active);
  // A new pod could get a bad value that is left out of the undo.
  const isPartial = steps.some((s) => s.reason && !s.helmRelease && !s.followed);
  const agreed = choice ?? neededGroups(isPartial ? [] : stale);
  const options = `${agreed.includes("pods") ? " --replace-pods all" : ""}${force ? " --force" : ""}`;
  const confirm = async (): Promise<void> => {
    setWorking(true);
    const began = Date.now();
    const { failures, notes } = await carryOut(active, { ...request, reveal });
    setResult({ began, at: Date.now(), failures, notes });
    // New pods would fail again if a part of the cause were still in place.
    const chosen = failures.size ? [] : stale.filter((s) => !s.obstacle && agreed.includes(staleGroupOf(s)));
    setReplacing(chosen.length > 0);
    await replaceStale(chosen, (text, failed) => setReplaced((earlier) => [...earlier, { text, failed }]));
    setReplacing(false);
  };
  const namespaces = (steps.length ? steps : incident.symptoms).map((s) => s.namespace ?? "");
  return (
    <Dialog
      title={revisions.length > 1 ? `Undo ${revisions.length} changes` : "Undo a change"}
      namespaces={namespaces}
      to={value?.to}
      close={close}
    >
      {!result && <DeletionWarning titles={deletes} />}
      {!result &&
        value &&
        cascadesOf(value.plan, active).map((text) => (
          <p key={text} class="deletes">
            {visible(text)}
          </p>
        ))}
      <p class="quiet">Problem: {visible(incident.symptoms[0].text)}</p>
      {loading && !value && <p>Asking the cluster what would change…</p>}
      {error !== undefined && <Problem error={error} what="This cannot be undone" />}
      {unread.length > 0 && <ReadConsent titles={unread.map((s) => s.title)} agree={() => setReveal(true)} />}
      <ol class="steps scroll">
        {(unread.length ? active : steps).map((step) => (
          <StepEntry key={step.key} step={step} result={result} />
        ))}
      </ol>
      {Boolean(value?.plan.hidden) && <p>Skip {plural(value?.plan.hidden ?? 0, "object")} that you may not read.</p>}
      {value && !steps.length && !value.plan.hidden && <p>There is nothing to undo: the change has been reverted.</p>}
      {value &&
        !working &&
        !unread.length &&
        warningsOf(value.plan, checked).map((text) => (
          <p key={text} class="limits">
            Warning: {visible(text)}
          </p>
        ))}
      {!working && checked.some((s) => s.conflict && !s.reason) && (
        <label>
          <input type="checkbox" checked={force} onChange={() => setForce(!force)} /> Undo the conflicts anyway
        </label>
      )}
      <StaleList stale={stale.filter((s) => s.obstacle)} />
      {!working && <StaleOffers {...{ stale, agreed, agree }} />}
      {active.length > 0 && (!value?.plan.staleObjects || value.plan.staleIncomplete) && (
        <p class="limits">
          Not all pods, Jobs and claims could be checked. Any that were made with the undone values keep them.
        </p>
      )}
      <div class="steps scroll">
        {replaced.map(({ text, failed }) => (
          <p key={text} class={failed ? "error" : ""}>
            {visible(text)}
          </p>
        ))}
      </div>
      {replacing && <p>Replacing… Keep this tab open.</p>}
      {result?.notes.map((note) => (
        <p key={note} class="error">
          {visible(note)}
        </p>
      ))}
      {result && result.failures.size < active.length && <Outcome {...{ incident, result, diagnosis }} />}
      {(!result || result.failures.size > 0) && (
        <p class="quiet">
          From a terminal:{" "}
          <code>{visible(pastCommand(shellCommand`undo --revision ${revisions.join()}` + options))}</code>
        </p>
      )}
      <form method="dialog">
        <button type="submit">{working ? "Close" : "Cancel"}</button>
        {!result && !value?.to.problem && (
          <button
            type="button"
            class={deletes.length ? "primary danger" : "primary"}
            disabled={!active.length || unread.length > 0 || working}
            onClick={confirm}
          >
            {deletes.length ? "Undo and delete" : "Undo"}
          </button>
        )}
      </form>
    </Dialog>
  );
}
