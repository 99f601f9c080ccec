import { useState } from "preact/hooks";
import { ask, type Question } from "../api.ts";
import { useLoaded } from "../data.ts";
import { askCluster, type Destination, openDestination, pastCommand, rebaseOnSource } from "../destination.ts";
import { visible } from "../model/change.ts";
import { type Doc, objectChanges } from "../model/document.ts";
import { flatten } from "../model/fields.ts";
import { apiOf } from "../model/kinds.ts";
import { hideValues, holdsSecrets } from "../model/secrets.ts";
import { type Place, pathOf, placeOf } from "../model/selected.ts";
import { shellCommand } from "../model/words.ts";
import { explainOldMaster } from "../undo.ts";
import { Fields } from "./change.tsx";
import { Dialog } from "./dialog.tsx";
import { Problem } from "./problem.tsx";
import { ReadConsent } from "./reveal.tsx";

export interface Wanted {
  resource: string; // "deployments.apps"
  name: string;
  ns: string;
  title: string; // "ConfigMap web-config"
  revision: number; // as it was then
  when: string;
}

/** The response of /logship/past/restore. */
interface Planned {
  action: "create" | "change";
  body: Doc;
  warnings: string[];
  conflict?: string; // The new harm that the restore would do.
  recorded?: boolean;
}

interface Plan extends Planned {
  to: Destination;
  place: Place;
  now: Doc | undefined;
  after: Doc; // The result of a dry run.
}

async function send({ place, body, now, recorded }: Omit<Plan, "after">, q: Question = {}): Promise<Doc> {
  if (!now) return askCluster(place.collection, { ...q, method: "POST", body });
  const path = pathOf(place);
  return askCluster(path, { ...q, method: "PUT", body: recorded ? await rebaseOnSource(path, now, body) : body });
}

async function makePlan({ resource, ns, name, revision }: Wanted, reveal: boolean, signal: AbortSignal): Promise<Plan> {
  // A Namespace is part of its own history, which may be all that the user can read.
  const params = { resource, namespace: resource === "namespaces" ? name : ns, name, at: revision };
  const planned = await ask<Planned>("logship/past/restore", { params, reveal, signal }).catch(explainOldMaster);
  const place = placeOf(apiOf(String(planned.body.apiVersion)), resource.split(".")[0] ?? "", ns, name);
  const now = planned.action === "change" ? await ask<Doc>(pathOf(place), { reveal, signal }) : undefined;
  const plan = { ...planned, place, now, to: await openDestination(planned.recorded) };
  return { ...plan, after: plan.to.problem ? plan.body : await send(plan, { params: { dryRun: "All" }, reveal }) };
}

function commandFor({ resource, ns, name, revision }: Wanted): string {
  return shellCommand`restore ${resource}/${name} --at ${revision}` + (ns && shellCommand` -n ${ns}`);
}

/** The command does more than the web UI when it recreates one of these. */
const limits: Record<string, string> = {
  namespaces: "This recreates only the empty namespace. To restore its contents too, use the command below.",
  persistentvolumeclaims: "The claim would get a new volume. To reattach a retained one, use the command below.",
};

function Offer({ plan, wanted }: { plan: Plan; wanted: Wanted }) {
  const changes = objectChanges(plan.now ?? {}, plan.after);
  if (plan.now && !changes.length) return <p>The object already matches that version. Nothing would change.</p>;
  return (
    <>
      <p>{plan.now ? "This would change:" : "It was deleted, and would be recreated:"}</p>
      <div class="scroll">
        {holdsSecrets(wanted) ? (
          <Fields fields={hideValues(flatten(changes))} />
        ) : plan.now ? (
          <Fields fields={changes} />
        ) : (
          <pre>{JSON.stringify(plan.after, null, 2)}</pre>
        )}
      </div>
      {plan.warnings.map((warning) => (
        <p key={warning} class="error">
          {visible(warning)}
        </p>
      ))}
      {!plan.now && limits[wanted.resource] && <p>{limits[wanted.resource]}</p>}
    </>
  );
}

/** Shows what a restore would change, as the server says, and asks first. */
export function Restore({ wanted, close }: { wanted: Wanted; close: () => void }) {
  const [reveal, setReveal] = useState(false);
  const [force, setForce] = useState(false);
  const waits = holdsSecrets(wanted) && !reveal;
  const plan = useLoaded(waits ? undefined : commandFor(wanted), (signal) => makePlan(wanted, reveal, signal));
  const [state, setState] = useState<"asking" | "working" | "done">("asking");
  const [error, setError] = useState<unknown>();
  const { value } = plan;
  const useful = value && (!value.now || objectChanges(value.now, value.after).length > 0);
  const confirm = async (): Promise<void> => {
    if (!value) return;
    setState("working");
    setError(undefined);
    try {
      await send(value);
      setState("done");
    } catch (problem) {
      setError(problem);
      setState("asking");
    }
  };
  return (
    <Dialog
      title={`Restore ${wanted.title} as it was ${wanted.when}`}
      namespaces={[wanted.ns]}
      to={value?.to}
      close={close}
    >
      {waits && <ReadConsent titles={[wanted.title]} agree={() => setReveal(true)} />}
      {!waits && plan.loading && <p>Asking the cluster what would change…</p>}
      {plan.error !== undefined && <Problem error={plan.error} what="This cannot be restored" />}
      {state === "done" && <p role="status">Restored.</p>}
      {state !== "done" && value && <Offer plan={value} wanted={wanted} />}
      {state !== "done" && value?.conflict && (
        <>
          <p class="error">Conflict: {visible(value.conflict)}</p>
          <label>
            <input type="checkbox" checked={force} onChange={() => setForce(!force)} /> Restore it anyway
          </label>
        </>
      )}
      {error !== undefined && <Problem error={error} what="Nothing was restored" />}
      {state !== "done" && (
        <p class="quiet">
          From a terminal: <code>{visible(pastCommand(commandFor(wanted) + (force ? " --force" : "")))}</code>
        </p>
      )}
      <form method="dialog">
        <button type="submit">{state === "done" ? "Close" : "Cancel"}</button>
        {state !== "done" && !value?.to.problem && (
          <button
            type="button"
            class="primary"
            disabled={!useful || (Boolean(value?.conflict) && !force) || state === "working"}
            onClick={confirm}
          >
            Restore
          </button>
        )}
      </form>
    </Dialog>
  );
}
