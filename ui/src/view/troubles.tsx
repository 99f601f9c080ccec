import { useState } from "preact/hooks";
import type { Trouble } from "../model/troubles.ts";
import { useShared } from "./context.ts";

const few = 6;
const most = 1000;

export function Troubles({ troubles }: { troubles: Trouble[] }) {
  const { go, mayAsk } = useShared();
  const [all, setAll] = useState(false);
  if (!troubles.length) return null;
  return (
    <section class="card troubles" aria-labelledby="troubles-title">
      <h2 id="troubles-title">Needs attention</h2>
      <ul>
        {troubles.slice(0, all ? most : few).map((t) => (
          <li key={`${t.about.kind}/${t.about.ns}/${t.about.name}`} class={t.severity === 2 ? "bad" : "soon"}>
            <button type="button" class="plain" onClick={() => go({ selected: t.about })}>
              <strong>{t.title}</strong>
              <span>{t.detail}</span>
            </button>
            {mayAsk("what-broke") && (
              <button
                type="button"
                class="link"
                aria-label={`What broke it? ${t.about.kind} ${t.about.name}`}
                onClick={() => go({ selected: t.about, panel: "broke" })}
              >
                What broke it?
              </button>
            )}
          </li>
        ))}
      </ul>
      {troubles.length > few && (
        <button type="button" class="link" aria-expanded={all} onClick={() => setAll(!all)}>
          {all ? "Show fewer" : `Show all ${troubles.length}`}
        </button>
      )}
    </section>
  );
}
