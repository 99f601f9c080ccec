// The object that the reader looks at.
import { apiOf, type Kind, keyOf } from "./kinds.ts";

type Type = Pick<Kind, "api" | "resource">;

export interface Selected {
  kind: string;
  ns: string; // "": it belongs to no namespace
  name: string;
  type?: Type; // unless it is a kind of the overview
}

/** An object as the answers about the past name it. */
export interface Reference {
  resource: string; // "deployments.apps"
  apiVersion?: string;
  kind?: string;
  namespace?: string;
  name: string;
}

/** The kinds of the overview, by the names that their paths have. */
const resources: Record<string, Type> = {
  Node: { api: "api/v1", resource: "nodes" },
  Pod: { api: "api/v1", resource: "pods" },
  Service: { api: "api/v1", resource: "services" },
  ReplicationController: { api: "api/v1", resource: "replicationcontrollers" },
  Deployment: { api: "apis/apps/v1", resource: "deployments" },
  StatefulSet: { api: "apis/apps/v1", resource: "statefulsets" },
  DaemonSet: { api: "apis/apps/v1", resource: "daemonsets" },
  ReplicaSet: { api: "apis/apps/v1", resource: "replicasets" },
  Job: { api: "apis/batch/v1", resource: "jobs" },
  CronJob: { api: "apis/batch/v1", resource: "cronjobs" },
};

export interface Place {
  resource: string; // "deployments"
  collection: string; // "apis/apps/v1/namespaces/shop/deployments"
  name: string;
}

export function placeOf(api: string, resource: string, ns: string, name: string): Place {
  const within = ns ? `namespaces/${encodeURIComponent(ns)}/` : "";
  return { resource, collection: `${api}/${within}${resource}`, name };
}

export function pathOf(place: Place): string {
  return `${place.collection}/${encodeURIComponent(place.name)}`;
}

export function typeOf(s: Selected): Type | undefined {
  return s.type ?? (Object.hasOwn(resources, s.kind) ? resources[s.kind] : undefined);
}

/** Is it a node, a workload, a pod or a Service: something that can be down? */
export function runsSomething(s: Selected): boolean {
  return !s.type && typeOf(s) !== undefined;
}

export function selectedIn({ kind, api, resource }: Type & { kind: string }, ns: string, name: string): Selected {
  const known = typeOf({ kind, ns, name });
  const same = known && keyOf(known.api, known.resource) === keyOf(api, resource);
  return { kind, ns, name, ...(!same && { type: { api, resource } }) };
}

export function selectedOf({ kind, apiVersion, resource, namespace = "", name }: Reference): Selected | undefined {
  if (!kind || !apiVersion) return undefined;
  return selectedIn({ kind, api: apiOf(apiVersion), resource: resource.split(".")[0] ?? "" }, namespace, name);
}

/** As the questions about the past take it. */
export function scopeOf(s: Selected): Record<"resource" | "namespace" | "name", string> {
  const type = typeOf(s);
  return { resource: type ? keyOf(type.api, type.resource) : s.kind, namespace: s.ns, name: s.name };
}

export function placeOfSelected(s: Selected): Place | undefined {
  const known = typeOf(s);
  return known && placeOf(known.api, known.resource, s.ns, s.name);
}

export function sameObject(a: Selected | undefined, b: Selected | undefined): boolean {
  return a?.kind === b?.kind && a?.ns === b?.ns && a?.name === b?.name;
}
