// Replaces the stale objects of an undo, by the same rules as `kubectl past undo`.
import { isRefusal } from "./api.ts";
import { askCluster } from "./destination.ts";
import { apiOf } from "./model/kinds.ts";
import { pathOf, placeOf } from "./model/selected.ts";
import { isActive, isReady, isStillStale, type Live, type Stale, staleTitle } from "./model/stale.ts";
import { messageOf } from "./undo.ts";

const pollMs = 1000;
const reactionMs = 10_000;
const timeoutMs = 60_000;
const tries = 5;

const pause = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms));
const pathIn = (s: Stale, apiVersion: string, resource: string, name: string): string =>
  pathOf(placeOf(apiOf(apiVersion), resource.split(".")[0] ?? "", s.namespace, name));

/** Polls until `problem` returns nothing. It throws the last problem if that takes too long. */
async function until(problem: () => Promise<string | undefined>, since = Date.now()): Promise<void> {
  for (let text = await problem(); text; text = await problem()) {
    if (Date.now() - since > timeoutMs) throw new Error(text);
    await pause(pollMs);
  }
}

async function podsOf(s: Stale, uid = s.controllerUID): Promise<Live[]> {
  const { items } = await askCluster<{ items: Live[] }>(placeOf("api/v1", "pods", s.namespace, "").collection);
  return items.filter((pod) => isActive(pod) && pod.metadata.ownerReferences?.some((owner) => owner.uid === uid));
}

/** Returns the refusal of a PodDisruptionBudget, if there is one. */
async function evict(s: Stale, { metadata: { name, uid } }: Live): Promise<string | undefined> {
  const body = {
    apiVersion: "policy/v1",
    kind: "Eviction",
    metadata: { name },
    deleteOptions: { preconditions: { uid } },
  };
  try {
    await askCluster(`${pathIn(s, "v1", "pods", name)}/eviction`, { method: "POST", body });
  } catch (error) {
    if (isRefusal(error, 429)) return messageOf(error);
    if (!isRefusal(error, 404)) throw error;
  }
  return undefined;
}

/** A replacement would be just as stale until the operator has reacted to the undo. */
async function awaitReaction(s: Stale, undone: number): Promise<void> {
  const { input } = s;
  if (!input) return s.delayed ? pause(undone + reactionMs - Date.now()) : undefined;
  const field = input.generation ? "generation" : "resourceVersion";
  await until(async () => {
    const { metadata } = await askCluster<Live>(pathIn(s, input.apiVersion, input.resource, input.name));
    return metadata[field] === input[field] ? `its operator has not updated ${input.name}` : undefined;
  }, undone);
}

/** A ready pod is evicted once `peers` pods of its controller are ready. Returns whether the object was removed. */
async function replace(s: Stale, peers: number | undefined, attempt = 1): Promise<boolean> {
  const isJob = s.resource === "jobs.batch";
  const path = pathIn(s, isJob ? "batch/v1" : "v1", s.resource, s.name);
  const live = await askCluster<Live>(path);
  if (!isStillStale(s, live)) return false;
  if (isReady(live)) {
    if (peers === undefined) throw new Error("it has become ready");
    await until(async () =>
      (await podsOf(s)).filter(isReady).length < peers ? "other pods are not ready" : evict(s, live),
    );
    return true;
  }
  // Deleting a Job alone would bypass the PodDisruptionBudgets of its pods.
  for (const pod of isJob ? (await podsOf(s, s.uid)).filter(isReady) : []) {
    const refusal = await evict(s, pod);
    if (refusal) throw new Error(refusal);
  }
  const preconditions = { uid: s.uid, resourceVersion: isJob ? undefined : live.metadata.resourceVersion };
  return askCluster(path, { method: "DELETE", body: { propagationPolicy: "Background", preconditions } }).then(
    () => true,
    (error) => (attempt < tries && isRefusal(error, 409) ? replace(s, peers, attempt + 1) : Promise.reject(error)),
  );
}

/** Call this just after the undo. `tell` gets a sentence for each object that was replaced, or could not be. */
export async function replaceStale(chosen: Stale[], tell: (text: string, failed: boolean) => void): Promise<void> {
  const undone = Date.now();
  const peers = new Map<string | undefined, number>();
  const stuck = new Map<string | undefined, unknown>();
  for (const s of chosen.filter((c) => c.ready)) {
    if (peers.has(s.controllerUID)) continue;
    // The pods of a Job finish, so their number need not come back.
    await podsOf(s).then(
      (pods) => peers.set(s.controllerUID, s.workload?.kind === "Job" ? 0 : pods.length),
      (error) => stuck.set(s.controllerUID, error),
    );
  }
  const rank = (s: Stale): number => (s.ready ? 2 : Number(Boolean(s.delayed)));
  for (const s of [...chosen].sort((a, b) => rank(a) - rank(b))) {
    try {
      if (s.ready && stuck.has(s.controllerUID)) throw stuck.get(s.controllerUID);
      await awaitReaction(s, undone);
      if (await replace(s, peers.get(s.controllerUID))) tell(`Removed ${staleTitle(s)}.`, false);
    } catch (error) {
      if (isRefusal(error, 404)) continue;
      stuck.set(s.controllerUID, error);
      tell(`${staleTitle(s)} was not replaced: ${messageOf(error)}`, true);
    }
  }
}
