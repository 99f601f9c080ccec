// Keeps the CPU and memory usage of the pods on the screen up to date.
import { ask, isPassing } from "./api.ts";
import { useLoaded } from "./data.ts";
import { placeOf } from "./model/selected.ts";
import { type PodMetrics, type Usage, usageOf } from "./model/usage.ts";
import { useShared } from "./view/context.ts";

const mostNamespaces = 10;
const againMs = 15_000;

async function loadUsage(ns: string, signal: AbortSignal): Promise<[string, Usage][]> {
  const path = placeOf("apis/metrics.k8s.io/v1beta1", "pods", ns, "").collection;
  const { items } = await ask<{ items?: PodMetrics[] }>(path, { signal }).catch((error) => {
    if (isPassing(error)) throw error;
    return { items: [] }; // Usage is an extra, so a user who may not read it sees none.
  });
  return (items ?? []).map((m) => [`${ns}/${m.metadata.name}`, usageOf(m)]);
}

/** Returns usage by "NAMESPACE/POD". The map is empty for an earlier time or a recording, because metrics have no history. */
export function useUsage(namespaces: string[]): Map<string, Usage> {
  const { now, address, recording } = useShared();
  const wanted = address.moment || recording ? [] : [...new Set(namespaces)].slice(0, mostNamespaces).sort();
  const load = async (signal: AbortSignal) =>
    new Map((await Promise.all(wanted.map((ns) => loadUsage(ns, signal)))).flat());
  const { value } = useLoaded(wanted.join() || undefined, load, !document.hidden && Math.floor(now / againMs));
  return (wanted.length > 0 && value) || new Map();
}
