// What the reader may do, as a SelfSubjectRulesReview says. The cluster decides; this is only for what is offered.

export interface Rules {
  resourceRules?: { verbs: string[]; apiGroups?: string[]; resources?: string[]; resourceNames?: string[] }[];
  nonResourceRules?: { verbs: string[]; nonResourceURLs?: string[] }[];
  incomplete?: boolean; // something else than roles may allow more
}

export interface Action {
  verb: string;
  group: string;
  resource: string; // "pods", "pods/exec"
  name?: string;
}

function has(list: string[] | undefined, value: string): boolean {
  return list?.some((item) => item === "*" || item === value) ?? false;
}

export function allows(rules: Rules | undefined, a: Action): boolean {
  const anyWithSub = a.resource.replace(/^[^/]*(?=\/)/, "*");
  const fits = (r: NonNullable<Rules["resourceRules"]>[number]): boolean =>
    has(r.verbs, a.verb) &&
    has(r.apiGroups, a.group) &&
    (has(r.resources, a.resource) || has(r.resources, anyWithSub)) &&
    (!r.resourceNames?.length || (a.name !== undefined && r.resourceNames.includes(a.name)));
  return Boolean(rules?.incomplete || rules?.resourceRules?.some(fits));
}

export function allowsPath(rules: Rules | undefined, path: string): boolean {
  const fits = (url: string): boolean => url === path || (url.endsWith("*") && path.startsWith(url.slice(0, -1)));
  return Boolean(
    rules?.incomplete || rules?.nonResourceRules?.some((r) => has(r.verbs, "get") && r.nonResourceURLs?.some(fits)),
  );
}
