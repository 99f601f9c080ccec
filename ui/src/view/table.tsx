// Lists of objects, with the columns that `kubectl get` prints.
import { useState } from "preact/hooks";
import { ask } from "../api.ts";
import { useLoaded } from "../data.ts";
import { visible } from "../model/change.ts";
import { cellHealth } from "../model/state.ts";
import { useUsage } from "../usage.ts";
import { Problem } from "./problem.tsx";

export interface Row {
  cells: unknown[];
  object: { metadata: { name: string; namespace?: string } };
}

interface Answer {
  columnDefinitions: { name: string; priority?: number }[];
  rows?: Row[] | null;
  metadata?: { continue?: string };
}

interface Rows {
  columns: Answer["columnDefinitions"];
  rows: Row[];
  more: boolean;
}

export interface Listing {
  paths: string[]; // collections, one after the other
  fieldSelector?: string;
  name: string; // tells it from others: what `keep` depends on
  keep?: (row: Row) => boolean;
}

const accept = "application/json;as=Table;g=meta.k8s.io;v=v1";
const few = 200;
const most = 3200; // more would make the page slow
const largestPage = 5000;

/** Reads on until there are enough rows, in ever larger pages: few may match the filter. */
async function loadRows(l: Listing, count: number, signal: AbortSignal): Promise<Rows> {
  const found: Rows = { columns: [], rows: [], more: false };
  for (const path of l.paths)
    for (let next: string | undefined = "", limit = count + 1; next !== undefined;) {
      const params = { limit, continue: next, fieldSelector: l.fieldSelector };
      const page: Answer = await ask<Answer>(path, { accept, params, signal });
      if (page.columnDefinitions?.length) found.columns = page.columnDefinitions;
      found.rows.push(...(page.rows ?? []).filter(l.keep ?? Boolean));
      if (found.rows.length > count) return { ...found, rows: found.rows.slice(0, count), more: true };
      next = page.metadata?.continue || undefined;
      limit = Math.min(4 * limit, largestPage);
    }
  return found;
}

interface Props {
  listing: Listing;
  version: unknown;
  nothing: string; // is said if there are no rows
  open?: (row: Row) => void; // makes names links
  isOpen?: (row: Row) => boolean;
  ofPods?: boolean; // adds columns for CPU and memory
}

export function Table({ listing, version, nothing, open, isOpen, ofPods }: Props) {
  const key = JSON.stringify(listing);
  const [longer, setLonger] = useState({ key, count: few });
  const count = longer.key === key ? longer.count : few;
  const { value, error, other } = useLoaded(`${key}/${count}`, (signal) => loadRows(listing, count, signal), version);
  const usage = useUsage(ofPods && value && !other ? value.rows.map((row) => row.object.metadata.namespace ?? "") : []);
  if (error !== undefined && !value) return <Problem error={error} what="The list cannot be read" />;
  if (!value?.rows.length) return <p class="quiet">{value && !other ? nothing : "Reading the list…"}</p>;
  const columns = [...value.columns.entries()].filter(([, column]) => !column.priority);
  const named = columns.find(([, column]) => column.name === "Name")?.[0] ?? columns[0]?.[0];
  const namespaces = open !== undefined && value.rows.some((row) => row.object.metadata.namespace);
  const cells = (row: Row) => {
    const { namespace, name } = row.object.metadata;
    const texts = Object.fromEntries(columns.map(([i, column]) => [column.name, visible(String(row.cells[i] ?? ""))]));
    const used = usage.get(`${namespace}/${name}`);
    const link = (text: string | undefined) => (
      <button type="button" class="link" onClick={() => !other && open?.(row)}>
        {text}
      </button>
    );
    return (
      <>
        {namespaces && <td class="wide">{namespace}</td>}
        {columns.map(([i, { name }]) =>
          open && i === named ? (
            <td key={i} class="name">
              {link(texts[name])}
              {namespaces && <small class="narrow">{namespace}</small>}
            </td>
          ) : (
            <td key={i} class={`cell-${cellHealth(name, texts)}`}>
              {texts[name]}
            </td>
          ),
        )}
        {usage.size > 0 && [<td key="cpu">{used?.cpu}</td>, <td key="memory">{used?.memory}</td>]}
      </>
    );
  };
  return (
    <div class={other ? "rows other" : "rows"}>
      {error !== undefined && <Problem error={error} what="The list may be out of date" />}
      <table>
        <thead>
          <tr>
            {namespaces && <th class="wide">Namespace</th>}
            {columns.map(([, column]) => (
              <th key={column.name}>{column.name}</th>
            ))}
            {usage.size > 0 && [<th key="cpu">CPU</th>, <th key="memory">Memory</th>]}
          </tr>
        </thead>
        <tbody>
          {value.rows.map((row) => (
            <tr key={`${row.object.metadata.namespace}/${row.object.metadata.name}`} class={isOpen?.(row) ? "own" : ""}>
              {cells(row)}
            </tr>
          ))}
        </tbody>
      </table>
      {value.more && (
        <p class="quiet">
          The first {value.rows.length}. The filter finds the others.{" "}
          {count < most && (
            <button type="button" class="link" onClick={() => setLonger({ key, count: 4 * count })}>
              Show more
            </button>
          )}
        </p>
      )}
    </div>
  );
}
