import { useState } from "preact/hooks";
import { ask, askText, at } from "../api.ts";
import { useLoaded } from "../data.ts";
import { type Blame, type Run, runsOf } from "../model/blame.ts";
import { showActor, showManifest, visible } from "../model/change.ts";
import { holdsSecrets } from "../model/secrets.ts";
import { pathOf, placeOfSelected, type Selected, scopeOf } from "../model/selected.ts";
import { Choice } from "./choice.tsx";
import { useShared } from "./context.ts";
import { When } from "./links.tsx";
import { Problem } from "./problem.tsx";
import { RevealButton } from "./reveal.tsx";
import { Why } from "./why.tsx";

interface Props {
  selected: Selected;
  revision: number | undefined; // undefined: now
  version: unknown;
}

function Yaml({ selected, revision, version, reveal = false }: Props & { reveal?: boolean }) {
  const place = placeOfSelected(selected);
  const path = place && at(revision, pathOf(place));
  const load = (signal: AbortSignal): Promise<string> =>
    askText(path ?? "", { accept: "application/yaml", reveal, signal });
  const { value, error } = useLoaded(path, load, reveal || version); // each read may be recorded
  if (error) return <Problem error={error} what="The object cannot be read" />;
  return <pre>{value === undefined ? "…" : showManifest(value)}</pre>;
}

function Lines({ run: { change, text, newest }, of }: { run: Run; of: Blame["object"] }) {
  const { mayAsk } = useShared();
  const [why, setWhy] = useState(false);
  return (
    <li class={newest ? "newest" : ""}>
      <p>
        {change.unknown ? (
          <span class="quiet">unknown, by</span>
        ) : change.caller?.observed === "existing" ? (
          <span class="quiet">existed at</span>
        ) : (
          <button
            type="button"
            class="who"
            title="The request"
            disabled={!mayAsk("why")}
            aria-expanded={why}
            onClick={() => setWhy(!why)}
          >
            {showActor(change)}
          </button>
        )}
        <When time={change.time} revision={change.revision} />
      </p>
      <pre>{visible(text)}</pre>
      {why && <Why of={of} change={change} />}
    </li>
  );
}

function Blamed({ selected, revision, version }: Props) {
  const params = { ...scopeOf(selected), at: revision };
  const load = (signal: AbortSignal): Promise<Blame> => ask("logship/past/blame", { params, signal });
  const { value, error, other } = useLoaded(JSON.stringify(params), load, version);
  if (error) return <Problem error={error} what="The authors of its fields cannot be read" />;
  if (!value) return <p class="quiet">Reading the log…</p>;
  return (
    <>
      {value.deleted && (
        <p class="error">
          {showActor(value.deleted)} deleted it at <When time={value.deleted.time} revision={value.deleted.revision} />.
          This is its last version.
        </p>
      )}
      <ol class={other ? "blame other" : "blame"}>
        {runsOf(value).map((run) => (
          <Lines key={`${run.line}/${run.change.revision}`} run={run} of={value.object} />
        ))}
      </ol>
    </>
  );
}

/** The YAML is read only on request, because older masters do not hide the values in it. */
function SecretManifest(props: Props) {
  const mayBlame = useShared().mayAsk("blame");
  const [revealed, reveal] = useState(false);
  return (
    <>
      <div class="bar">
        <RevealButton title={`${props.selected.kind} ${props.selected.name}`} revealed={revealed} set={reveal} />
      </div>
      {revealed ? <Yaml {...props} reveal /> : mayBlame && <Blamed {...props} />}
    </>
  );
}

/** The object, with who wrote each line for those who may know. */
export function Manifest(props: Props) {
  const mayBlame = useShared().mayAsk("blame");
  const [blame, setBlame] = useState(true);
  // The key hides the values again when the user moves to another time.
  if (holdsSecrets(scopeOf(props.selected))) return <SecretManifest key={props.revision ?? "now"} {...props} />;
  const options: [boolean, string][] = [
    [true, "Who wrote it"],
    [false, "YAML with status"],
  ];
  return (
    <>
      <div class="bar">{mayBlame && <Choice name="Form" options={options} value={blame} choose={setBlame} />}</div>
      {mayBlame && blame ? <Blamed {...props} /> : <Yaml {...props} />}
    </>
  );
}
