// What somebody who is woken at night needs to see first.
import { Health, type Overview } from "./overview.ts";
import type { Selected } from "./selected.ts";

export interface Trouble {
  severity: 2 | 1; // 2: something is down or failing; 1: something is not complete yet
  title: string;
  detail: string;
  about: Selected;
}

const numbers = new Intl.NumberFormat("en");

export function plural(n: number, one: string, many = `${one}s`): string {
  return `${numbers.format(n)} ${n === 1 ? one : many}`;
}

/** "CrashLoopBackOff ×3, Pending": the commonest first. */
export function commonest(texts: Map<string, number>): string {
  return [...texts]
    .sort((a, b) => b[1] - a[1])
    .slice(0, 3)
    .map(([text, n]) => (n > 1 ? `${text} ×${n}` : text))
    .join(", ");
}

interface Tally {
  failing: number;
  states: Map<string, number>;
}

function tallyPods(o: Overview): { byRoot: Map<number, Tally>; alone: number[]; byNode: Int32Array } {
  const byRoot = new Map<number, Tally>();
  const alone: number[] = [];
  const byNode = new Int32Array(o.nodes.length);
  for (let i = 0; i < o.count; i++) {
    const node = o.podNode[i] ?? -1;
    if (node >= 0) byNode[node] = (byNode[node] ?? 0) + 1;
  }
  for (const [i, state] of o.unwell) {
    const health = o.podHealth[i];
    if (health !== Health.failing && health !== Health.waiting) continue;
    const root = o.podRoot[i] ?? -1;
    if (root < 0) {
      alone.push(i);
      continue;
    }
    const tally = byRoot.get(root) ?? { failing: 0, states: new Map<string, number>() };
    const text = state.text === "Running" ? "not ready" : state.text;
    tally.states.set(text, (tally.states.get(text) ?? 0) + 1);
    if (health === Health.failing) tally.failing++;
    byRoot.set(root, tally);
  }
  return { byRoot, alone, byNode };
}

function nodeTroubles(o: Overview, byNode: Int32Array): Trouble[] {
  return o.nodes.flatMap((node, i) =>
    node.ready
      ? []
      : [
          {
            severity: 2 as const,
            title: `Node ${node.name} is not ready`,
            detail: byNode[i] ? `${plural(byNode[i] ?? 0, "pod")} on it` : "no pods on it",
            about: { kind: "Node", ns: "", name: node.name },
          },
        ],
  );
}

/** A Service that lacks some addresses has a workload that says so. */
function serviceTroubles(o: Overview): Trouble[] {
  return o.services
    .filter((s) => s.ready === 0)
    .map(({ ns, name, notReady }) => ({
      severity: 2,
      title: `Service ${name} has no endpoints`,
      detail: `${ns} · ${notReady ? `${plural(notReady, "pod")} not ready` : "no pod is behind it"}`,
      about: { kind: "Service", ns, name },
    }));
}

export function findTroubles(o: Overview): Trouble[] {
  const { byRoot, alone, byNode } = tallyPods(o);
  const troubles = [...nodeTroubles(o, byNode), ...serviceTroubles(o)];
  o.workloads.forEach((w, i) => {
    if (w.root !== i) return;
    const tally = byRoot.get(i);
    const lacks = w.ready < w.wanted;
    const failed = w.state === "Failed";
    if (!lacks && !failed && !tally?.failing) return;
    troubles.push({
      severity: failed || tally?.failing || (w.wanted && !w.ready) ? 2 : 1,
      title: failed ? `${w.kind} ${w.name} has failed` : `${w.kind} ${w.name}: ${w.ready} of ${w.wanted} ready`,
      detail: [w.ns, tally ? commonest(tally.states) : ""].filter(Boolean).join(" · "),
      about: { kind: w.kind, ns: w.ns, name: w.name },
    });
  });
  for (const pod of alone) {
    const ns = o.namespaces[o.podNamespace[pod] ?? 0] ?? "";
    const name = o.podName[pod] ?? "";
    troubles.push({
      severity: o.podHealth[pod] === Health.failing ? 2 : 1,
      title: `Pod ${name}: ${o.unwell.get(pod)?.text ?? ""}`,
      detail: ns,
      about: { kind: "Pod", ns, name },
    });
  }
  return troubles.sort((a, b) => b.severity - a.severity);
}
