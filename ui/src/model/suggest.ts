// What the word that is being typed may stand for.
import { readWord, splitWords, type Term, withTerm } from "./filter.ts";
import { type Kind, nameOfKind } from "./kinds.ts";
import { namespacesOf, type Overview } from "./overview.ts";
import type { Selected } from "./selected.ts";

export interface Suggestion {
  label: string;
  hint: string;
  text: string; // the filter once it is taken
  object?: Selected;
}

export interface Known {
  overview: Overview | undefined;
  kinds: Kind[];
  users: string[];
}

const most = 10;
const hints: Record<Term, string> = { user: "changes by this user", ns: "this namespace", kind: "this kind" };

function* objectsOf(o: Overview): Generator<Selected> {
  for (const [i, w] of o.workloads.entries()) if (w.root === i) yield { kind: w.kind, ns: w.ns, name: w.name };
  for (const s of o.services) yield { kind: "Service", ns: s.ns, name: s.name };
  for (const n of o.nodes) if (!n.missing) yield { kind: "Node", ns: "", name: n.name };
  for (const [i, name] of o.podName.entries())
    yield { kind: "Pod", ns: o.namespaces[o.podNamespace[i] ?? 0] ?? "", name };
}

function valuesOf(term: Term, part: string, known: Known): string[] {
  if (term === "kind")
    return known.kinds.filter((k) => k.names.some((n) => n.startsWith(part))).map((k) => nameOfKind(known.kinds, k));
  const all = term === "user" ? known.users : known.overview ? namespacesOf(known.overview) : [];
  return all.filter((value) => value.toLowerCase().includes(part));
}

export function suggest(text: string, known: Known): Suggestion[] {
  const words = splitWords(text);
  const { term, value } = readWord(/\S$/.test(text) ? (words.pop() ?? "") : "");
  const rest = words.join(" ");
  const part = value.toLowerCase();
  const terms = term ? [term] : (Object.keys(hints) as Term[]);
  if (!term && !part) return terms.map((t) => ({ label: `${t}:`, hint: hints[t], text: withTerm(rest, t, "") }));
  const found: Suggestion[] = terms.flatMap((t) =>
    valuesOf(t, part, known)
      .slice(0, term ? most : 2)
      .map((v) => ({ label: `${t}:${v}`, hint: hints[t], text: `${withTerm(rest, t, v)} ` })),
  );
  for (const object of term || !known.overview ? [] : objectsOf(known.overview)) {
    if (found.length >= most) break;
    const hint = object.ns ? `${object.kind} in ${object.ns}` : object.kind;
    if (object.name.includes(part)) found.push({ label: object.name, hint, text: rest, object });
  }
  return found;
}
