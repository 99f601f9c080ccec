// The reader's permissions, asked for once a minute in each namespace that the page shows.
import { ask, isPassing } from "./api.ts";
import { useLoaded } from "./data.ts";
import { allows, allowsPath, type Rules } from "./model/rules.ts";

const keptMs = 60_000;
const known = new Map<string, { until: number; rules: Promise<Rules> }>();

export function forgetPermissions(): void {
  known.clear();
}

/** "": in the whole cluster. A review needs a namespace; one that cannot exist has no bindings of its own. */
export function rulesIn(ns: string): Promise<Rules> {
  const kept = known.get(ns);
  if (kept && Date.now() < kept.until) return kept.rules;
  const rules = ask<{ status: Rules }>("apis/authorization.k8s.io/v1/selfsubjectrulesreviews", {
    method: "POST",
    body: { spec: { namespace: ns || "_" } },
  }).then(
    ({ status }) => status,
    (error): Rules => {
      known.delete(ns);
      if (isPassing(error)) throw error;
      return { incomplete: true }; // who may not ask has to try
    },
  );
  known.set(ns, { until: Date.now() + keptMs, rules });
  return rules;
}

/** undefined until they are known. */
export function useRules(ns: string): Rules | undefined {
  const { value, other } = useLoaded(ns, () => rulesIn(ns), Math.floor(Date.now() / keptMs));
  return other ? undefined : value;
}

/** Returns `ns` if the user may read its history but not that of the cluster, and otherwise "". */
export function useConfinement(ns: string): string {
  const everywhere = useRules("");
  const own = useRules(ns);
  if (!everywhere || allowsPath(everywhere, "/logship/past/changes")) return "";
  return allows(own, { verb: "get", group: "", resource: "namespaces/past", name: ns }) ? ns : "";
}
