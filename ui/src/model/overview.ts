// The cluster at one revision, as /logship/overview tells it (src/api/overview/overview_rows.h).
// Pods are kept as arrays of numbers: a cluster may have 100,000 of them.

export const Health = { well: 0, waiting: 1, failing: 2, leaving: 3, finished: 4 } as const;
export type Health = (typeof Health)[keyof typeof Health];

type NodeRow = [name: string, ready: string, closed?: string];
type WorkloadRow = [
  kind: string,
  ns: string,
  name: string,
  owner: number,
  wanted: number,
  ready: number,
  state?: string,
];
type PodRow = [
  name: string,
  node: number | string,
  owner: number,
  state?: string,
  ready?: number,
  containers?: number,
  restarts?: number,
  since?: number, // seconds since the last restart
];

/** How many objects the reader may not see. */
type Hidden = Partial<Record<"nodes" | "workloads" | "services" | "pods", number>>;

export interface Answer {
  recording?: boolean;
  revision: number;
  time: string;
  cluster: string;
  nodes: NodeRow[];
  workloads: WorkloadRow[];
  services?: [ns: string, name: string, ready?: number, notReady?: number][];
  pods: Record<string, PodRow[]>;
  hidden?: Hidden;
}

export interface ClusterNode {
  name: string;
  ready: boolean;
  closed: boolean;
  missing: boolean; // pods name it, but it has no object, or none that the reader may see
}

export interface Workload {
  kind: string;
  ns: string;
  name: string;
  owner: number;
  root: number; // the workload at the top: a Deployment for its ReplicaSets
  wanted: number;
  ready: number;
  state: string;
}

export interface Service {
  ns: string;
  name: string;
  ready: number | undefined; // addresses; undefined: it has no Endpoints, or none that the reader may see
  notReady: number;
}

export interface Overview {
  recording: boolean;
  revision: number;
  time: number;
  cluster: string;
  nodes: ClusterNode[];
  workloads: Workload[];
  services: Service[];
  hidden: Hidden | undefined;
  namespaces: string[]; // those with pods
  count: number; // of pods
  podName: string[];
  podNamespace: Int32Array;
  podNode: Int32Array; // -1: none yet
  podRoot: Int32Array; // the workload at the top, or -1
  podHealth: Uint8Array;
  unwell: Map<number, PodState>; // what there is to say of pods that do not just run
}

export interface PodState {
  text: string; // as kubectl has it, or "Restarting"
  ready: number;
  containers: number;
  restarts: number;
}

const failing = /^Restarting$|BackOff|Err|Kill|Evicted|Failed|Unknown|Invalid|Signal|ExitCode|Lost|Deadline|CannotRun/;

export function healthOf(text: string, ready: number, containers: number): Health {
  if (text === "Running") return ready === containers ? Health.well : Health.waiting;
  if (text === "Completed" || text === "Succeeded") return Health.finished;
  if (text === "Terminating") return Health.leaving;
  return failing.test(text) ? Health.failing : Health.waiting;
}

/** A container that crashes runs for a while each time, which looks well. */
function stateText(text: string, restarts: number, since: number): string {
  return text === "Running" && restarts >= 3 && since < 600 ? "Restarting" : text;
}

function readWorkloads(rows: WorkloadRow[]): Workload[] {
  const all: Workload[] = [];
  for (const [kind, ns, name, owner, wanted, ready, state = ""] of rows) {
    // Owners stand before what they own.
    const root = owner < 0 ? all.length : (all[owner]?.root ?? all.length);
    all.push({ kind, ns, name, owner, root, wanted, ready, state });
  }
  return all;
}

export function readOverview(answer: Answer): Overview {
  const namespaces = Object.keys(answer.pods);
  const count = namespaces.reduce((sum, ns) => sum + (answer.pods[ns]?.length ?? 0), 0);
  const nodes = answer.nodes.map(([name, ready, closed]) => ({
    name,
    ready: ready === "Ready",
    closed: closed !== undefined,
    missing: false,
  }));
  const o: Overview = {
    revision: answer.revision,
    time: Date.parse(answer.time),
    cluster: answer.cluster,
    recording: Boolean(answer.recording),
    nodes,
    workloads: readWorkloads(answer.workloads),
    services: (answer.services ?? []).map(([ns, name, ready, notReady = 0]) => ({ ns, name, ready, notReady })),
    hidden: answer.hidden,
    namespaces,
    count,
    podName: new Array(count),
    podNamespace: new Int32Array(count),
    podNode: new Int32Array(count),
    podRoot: new Int32Array(count),
    podHealth: new Uint8Array(count),
    unwell: new Map(),
  };
  readPods(o, answer.pods);
  return o;
}

function readPods(o: Overview, pods: Answer["pods"]): void {
  const unknown = new Map<string, number>(); // nodes that have no row
  const nodeOf = (node: number | string): number => {
    if (typeof node === "number") return node;
    let at = unknown.get(node);
    if (at === undefined) {
      at = o.nodes.push({ name: node, ready: true, closed: false, missing: true }) - 1;
      unknown.set(node, at);
    }
    return at;
  };
  let i = 0;
  o.namespaces.forEach((ns, n) => {
    for (const [name, node, owner, status, ready = 0, containers = 0, restarts = 0, since = Infinity] of pods[ns] ??
      []) {
      o.podName[i] = name;
      o.podNamespace[i] = n;
      o.podNode[i] = nodeOf(node);
      o.podRoot[i] = o.workloads[owner]?.root ?? -1;
      if (status !== undefined) {
        const text = stateText(status, restarts, since);
        o.podHealth[i] = healthOf(text, ready, containers);
        o.unwell.set(i, { text, ready, containers, restarts });
      }
      i++;
    }
  });
}

/** All in which the reader sees something. */
export function namespacesOf(o: Overview): string[] {
  return [...new Set([...o.namespaces, ...[...o.workloads, ...o.services].map((x) => x.ns)])].sort();
}

export function serviceText({ ns, name, ready, notReady }: Service): string {
  // Unless this Service has endpoints, each node answers DNS queries itself.
  if (ready === undefined && ns === "kube-system" && name === "kube-dns") return "served by the nodes";
  if (ready === undefined) return "no endpoints listed";
  if (notReady) return `${ready} of ${ready + notReady} ready`;
  return ready ? `${ready} ready` : "no endpoints";
}

export function podText(o: Overview, pod: number): string {
  const state = o.unwell.get(pod);
  if (!state) return "Running";
  const ready = state.text === "Running" && state.ready < state.containers;
  const restarts = state.restarts === 1 ? "1 restart" : state.restarts ? `${state.restarts} restarts` : "";
  return [state.text, ready ? `${state.ready} of ${state.containers} containers ready` : "", restarts]
    .filter(Boolean)
    .join(", ");
}
