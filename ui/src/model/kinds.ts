// The kinds of objects that the cluster serves, from its aggregated discovery.

export interface Kind {
  kind: string; // "Deployment"
  api: string; // "apis/apps/v1"
  resource: string; // "deployments"
  key: string; // "deployments.apps", as the past names it
  namespaced: boolean;
  names: string[]; // all that kubectl would take, in lower case
}

interface Resource {
  resource: string;
  responseKind?: { kind: string };
  scope: string;
  singularResource?: string;
  shortNames?: string[];
  verbs?: string[];
}

export interface Discovery {
  items?: { metadata?: { name?: string }; versions?: { version: string; resources?: Resource[] }[] }[];
}

export function apiOf(apiVersion: string): string {
  return apiVersion.includes("/") ? `apis/${apiVersion}` : `api/${apiVersion}`;
}

export function groupOf(api: string): string {
  return api.startsWith("apis/") ? (api.split("/")[1] ?? "") : "";
}

export function keyOf(api: string, resource: string): string {
  return groupOf(api) ? `${resource}.${groupOf(api)}` : resource;
}

/** Those that can be listed, each in the first version that has it: the preferred one. */
export function readKinds(documents: Discovery[]): Kind[] {
  const kinds = new Map<string, Kind>();
  for (const group of documents.flatMap((d) => d.items ?? []))
    for (const { version, resources = [] } of group.versions ?? [])
      for (const r of resources) {
        const api = apiOf(group.metadata?.name ? `${group.metadata.name}/${version}` : version);
        const key = keyOf(api, r.resource);
        const kind = r.responseKind?.kind;
        if (!kind || !r.verbs?.includes("list") || kinds.has(key)) continue;
        const names = [key, r.resource, kind.toLowerCase(), r.singularResource ?? key, ...(r.shortNames ?? [])];
        kinds.set(key, { kind, api, resource: r.resource, key, namespaced: r.scope === "Namespaced", names });
      }
  return [...kinds.values()];
}

export function findKind(kinds: Kind[], name: string): Kind | undefined {
  const lower = name.toLowerCase();
  return kinds.find((k) => k.key === lower) ?? kinds.find((k) => k.names.includes(lower));
}

/** The shortest name that means this kind and no other. */
export function nameOfKind(kinds: Kind[], kind: Kind): string {
  return findKind(kinds, kind.resource) === kind ? kind.resource : kind.key;
}
