// Pods, put together by node or by workload, for the map.
import { type Filter, matches, narrowsObjects } from "./filter.ts";
import { Health, type Overview } from "./overview.ts";
import type { Selected } from "./selected.ts";
import { plural } from "./words.ts";

const collator = new Intl.Collator("en", { numeric: true });

/** n2 stands before n10. */
function compareNames(a: string, b: string): number {
  return collator.compare(a, b) || (a < b ? -1 : Number(a > b));
}

export type Grouping = "nodes" | "workloads";

export interface Group {
  label: string;
  section: string; // a heading over neighbouring groups: the namespace
  about: Selected | undefined; // undefined: pods that wait for a node, or have no workload
  alarm: boolean;
  closed: boolean; // a node that takes no new pods
  pods: number[]; // those that need attention first
}

// What the eye should meet first stands first.
const rank = [2, 1, 0, 3, 4]; // by Health

function orderPods(o: Overview, pods: number[]): void {
  pods.sort((a, b) => (rank[o.podHealth[a] ?? 0] ?? 0) - (rank[o.podHealth[b] ?? 0] ?? 0) || a - b);
}

function byNode(o: Overview): Group[] {
  const groups: Group[] = o.nodes.map((node) => ({
    label: node.name,
    section: "",
    about: { kind: "Node", ns: "", name: node.name },
    alarm: !node.ready,
    closed: node.closed,
    pods: [],
  }));
  const waiting: Group = { label: "no node yet", section: "", about: undefined, alarm: false, closed: false, pods: [] };
  for (let i = 0; i < o.count; i++) (groups[o.podNode[i] ?? -1] ?? waiting).pods.push(i);
  groups.sort((a, b) => Number(b.alarm) - Number(a.alarm) || compareNames(a.label, b.label));
  return waiting.pods.length ? [waiting, ...groups] : groups;
}

function byWorkload(o: Overview): Group[] {
  const groups = new Map<string, Group>();
  const groupOf = (ns: string, kind: string, name: string, alarm: boolean): Group => {
    const key = `${ns}/${kind}/${name}`;
    let group = groups.get(key);
    if (!group) {
      group = {
        label: name || "other pods",
        section: ns,
        about: name ? { kind, ns, name } : undefined,
        alarm,
        closed: false,
        pods: [],
      };
      groups.set(key, group);
    }
    return group;
  };
  o.workloads.forEach((w, i) => {
    if (w.root === i && (w.wanted || w.ready)) groupOf(w.ns, w.kind, w.name, w.wanted > 0 && !w.ready);
  });
  for (let i = 0; i < o.count; i++) {
    const ns = o.namespaces[o.podNamespace[i] ?? 0] ?? "";
    const w = o.workloads[o.podRoot[i] ?? -1];
    (w ? groupOf(w.ns, w.kind, w.name, false) : groupOf(ns, "", "", false)).pods.push(i);
  }
  return [...groups.values()].sort((a, b) => compareNames(a.section, b.section) || compareNames(a.label, b.label));
}

/** A pod is found by its own name, and by those of its workload and its node. */
function narrow(o: Overview, groups: Group[], filter: Filter): Group[] {
  const fits = (pod: number): boolean => {
    const w = o.workloads[o.podRoot[pod] ?? -1];
    const names = [o.podName[pod] ?? "", w?.name ?? "", o.nodes[o.podNode[pod] ?? -1]?.name ?? ""];
    return matches(filter, ["Pod", "Node", w?.kind ?? ""], o.namespaces[o.podNamespace[pod] ?? 0] ?? "", names);
  };
  for (const group of groups) group.pods = group.pods.filter(fits);
  return groups.filter(
    ({ pods, about }) => pods.length || (about && matches(filter, [about.kind], about.ns, [about.name])),
  );
}

export function groupPods(o: Overview, grouping: Grouping, filter?: Filter): Group[] {
  const all = grouping === "nodes" ? byNode(o) : byWorkload(o);
  const groups = filter && narrowsObjects(filter) ? narrow(o, all, filter) : all;
  for (const group of groups) orderPods(o, group.pods);
  return groups;
}

/** "12 pods, 2 failing": what a screen reader says of a group. */
export function describeGroup(o: Overview, group: Group): string {
  const count = (health: Health): number => group.pods.reduce((n, pod) => n + Number(o.podHealth[pod] === health), 0);
  const failing = count(Health.failing);
  const waiting = count(Health.waiting);
  return [
    group.about?.kind === "Node" && group.alarm ? "not ready" : "",
    group.closed ? "cordoned" : "",
    plural(group.pods.length, "pod"),
    failing ? `${failing} failing` : "",
    waiting ? `${waiting} waiting` : "",
  ]
    .filter(Boolean)
    .join(", ");
}
