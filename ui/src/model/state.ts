// Describes the state of one object or table cell. This only colors what is shown; incidents come from the master.
import { Health, healthOf, type Overview, podText, serviceText } from "./overview.ts";
import type { Selected } from "./selected.ts";

export interface State {
  text: string;
  health: Health;
}

const absent: State = { text: "does not exist at this time", health: Health.failing };

function readiness(ready: number, wanted: number): Health {
  return ready >= wanted ? Health.well : ready ? Health.waiting : Health.failing;
}

export function findPod(o: Overview, s: Selected): number {
  const ns = o.namespaces.indexOf(s.ns);
  return s.kind === "Pod" ? o.podName.findIndex((name, i) => name === s.name && o.podNamespace[i] === ns) : -1;
}

export function stateOf(o: Overview, s: Selected): State {
  if (s.kind === "Node") {
    const node = o.nodes.find((n) => n.name === s.name);
    if (!node) return absent;
    if (node.missing) return { text: "its state is unknown", health: Health.well };
    const text = `${node.ready ? "ready" : "not ready"}${node.closed ? ", cordoned" : ""}`;
    return { text, health: node.ready ? Health.well : Health.failing };
  }
  if (s.kind === "Pod") {
    const pod = findPod(o, s);
    if (pod < 0) return absent;
    const text = `${podText(o, pod)}${(o.podNode[pod] ?? -1) < 0 ? ", without a node" : ""}`;
    return { text, health: o.podHealth[pod] as Health };
  }
  if (s.kind === "Service") {
    const service = o.services.find((x) => x.ns === s.ns && x.name === s.name);
    if (!service) return absent;
    const { ready = 1, notReady } = service;
    return { text: serviceText(service), health: readiness(ready, Math.max(1, ready + notReady)) };
  }
  const w = o.workloads.find((x) => x.kind === s.kind && x.ns === s.ns && x.name === s.name);
  if (!w) return absent;
  if (w.state && !w.wanted)
    return { text: w.state.toLowerCase(), health: w.state === "Failed" ? Health.failing : Health.well };
  return { text: `${w.ready} of ${w.wanted} ready`, health: readiness(w.ready, w.wanted) };
}

/** Judges one cell of a `kubectl get` table. `row` has the text of the row's cells by column name. */
export function cellHealth(column: string, row: Record<string, string>): Health {
  const text = row[column] ?? "";
  if (/^(Completed?|Succeeded|Terminating)$/.test(row.Status ?? "")) return Health.well;
  if (column === "Type") return text === "Warning" ? Health.waiting : Health.well;
  if (column === "Status") {
    if (/^(NotReady|Lost)/.test(text) || healthOf(text, 0, 0) === Health.failing) return Health.failing;
    return /^(Pending|ContainerCreating|PodInitializing|Init:)/.test(text) ? Health.waiting : Health.well;
  }
  if (column !== "Ready") return Health.well;
  if (text === "False") return Health.failing;
  const [, ready, wanted = row.Desired] = /^(\d+)(?:\/(\d+))?$/.exec(text) ?? [];
  return ready && wanted ? readiness(Number(ready), Number(wanted)) : Health.well;
}
