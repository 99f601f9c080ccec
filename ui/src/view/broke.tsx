import { ask } from "../api.ts";
import { useLoaded } from "../data.ts";
import { durationOf, type Explained, type Gaps } from "../model/causes.ts";
import { visible } from "../model/change.ts";
import { type Selected, scopeOf } from "../model/selected.ts";
import { plural } from "../model/troubles.ts";
import { Causes, GapNotes } from "./causes.tsx";
import { useShared } from "./context.ts";
import { When } from "./links.tsx";
import { Problem } from "./problem.tsx";

interface Found extends Explained {
  resource: string;
  reason: string; // "unseen": the object shows no trouble
  message?: string; // what the cluster itself said
  times?: number;
  pods?: { name: string; node?: string }[];
  podCount?: number;
}

const againMs = 10_000;

function Finding({ found, brief }: { found: Found; brief: boolean }) {
  const { go } = useShared();
  const { pods = [], podCount = 0, times = 1, namespace: ns = "" } = found;
  const unseen = found.reason === "unseen";
  return (
    <li class="finding">
      <h3>{visible(found.text)}</h3>
      {!unseen && (
        <p class="quiet">
          Since <When {...found.from} /> {durationOf(found)}
          {times > 1 && `; it came and went ${times} times`}
        </p>
      )}
      {found.message && <pre>{visible(found.message)}</pre>}
      {pods.length > 0 && (
        <p class="actions">
          {pods.map(({ name, node }) => (
            <button
              type="button"
              class="link"
              key={name}
              title={node && `on ${node}`}
              onClick={() => go({ selected: { kind: "Pod", ns, name } })}
            >
              {name}
            </button>
          ))}
          {podCount > pods.length && <span class="quiet">and {plural(podCount - pods.length, "other")}</span>}
        </p>
      )}
      <Causes of={found} brief={brief} />
    </li>
  );
}

/** `revision` undefined: now. */
export function Broke({ selected, revision }: { selected: Selected; revision: number | undefined }) {
  const { now } = useShared();
  const params = { ...scopeOf(selected), until: revision };
  const load = (signal: AbortSignal) => ask<Gaps & { items: Found[] }>("logship/past/what-broke", { params, signal });
  const { value, error, other } = useLoaded(JSON.stringify(params), load, revision ?? Math.floor(now / againMs));
  if (error) return <Problem error={error} what="There is no answer" />;
  if (!value) return <p class="quiet">Looking through the log…</p>;
  const [first] = value.items;
  const cause = first?.likely?.[0]?.revision; // what follows from the same one is told briefly
  return (
    <div class={other ? "other" : ""}>
      {!value.items.length && <p>It showed no trouble in the hour before.</p>}
      <ol>
        {value.items.map((f) => (
          <Finding
            key={`${f.resource}/${f.name}/${f.reason}/${f.from?.revision}`}
            found={f}
            brief={f !== first && cause !== undefined && f.likely?.[0]?.revision === cause}
          />
        ))}
      </ol>
      <GapNotes of={value} what="trouble" />
    </div>
  );
}
