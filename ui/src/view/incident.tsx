// The card of one incident: what is broken, since when, why, and how to undo it.

import { useState } from "preact/hooks";
import { askText } from "../api.ts";
import { useLoaded } from "../data.ts";
import { visible } from "../model/change.ts";
import {
  type FailingPod,
  type Incident,
  objectOf,
  type Symptom,
  severityOf,
  symptomKey,
  undoOf,
} from "../model/incidents.ts";
import { allows } from "../model/rules.ts";
import { pathOf, placeOf } from "../model/selected.ts";
import { showSpan } from "../model/time.ts";
import { plural } from "../model/words.ts";
import { useRules } from "../permissions.ts";
import { Causes } from "./causes.tsx";
import { useShared } from "./context.ts";
import { When } from "./links.tsx";

const fewSymptoms = 3;
const logAgainMs = 30_000;

/** The browser reads the log itself, so that the user's own permissions apply. */
function LastLines({ ns, pod, lines }: { ns: string; pod: FailingPod; lines: number }) {
  const { now, go } = useShared();
  const { name, container, previous = false } = pod;
  const may = allows(useRules(ns), { verb: "get", group: "", resource: "pods/log", name });
  const path = `${pathOf(placeOf("api/v1", "pods", ns, name))}/log`;
  const params = { container, previous: String(previous), tailLines: lines, limitBytes: 65_536 };
  const load = (signal: AbortSignal) => askText(path, { params, accept: "*/*", signal }).catch(() => "");
  const version = !document.hidden && Math.floor(now / logAgainMs);
  const { value } = useLoaded(may ? JSON.stringify([path, params]) : undefined, load, version);
  if (!may || !value?.trim()) return null;
  return (
    <figure class="last-lines">
      <figcaption>
        Last log lines of {container} in{" "}
        <button type="button" class="link" onClick={() => go({ selected: { kind: "Pod", ns, name }, panel: "logs" })}>
          {name}
        </button>
      </figcaption>
      <pre>{visible(value.replaceAll("\r\n", "\n").trimEnd())}</pre>
    </figure>
  );
}

function SymptomLink({ symptom, beside }: { symptom: Symptom; beside?: Symptom }) {
  const { go, kinds } = useShared();
  const selected = objectOf(symptom, kinds);
  return (
    <>
      <button type="button" class="plain" disabled={!selected} onClick={() => go({ selected })}>
        {visible(symptom.text)}{" "}
        {symptom.namespace && symptom.namespace !== beside?.namespace && (
          <span class="namespace">{symptom.namespace}</span>
        )}
      </button>
      {beside && symptom.to && !beside.to && <span class="quiet"> (ended)</span>}
    </>
  );
}

function Pods({ symptom: { pods = [], podCount = 0, namespace: ns = "" } }: { symptom: Symptom }) {
  const { go } = useShared();
  return (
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
  );
}

function Since({ incident: { from, symptoms, state } }: { incident: Incident }) {
  const { now, address } = useShared();
  const ends = symptoms.map((s) => (s.to ? Date.parse(s.to.time) : (address.moment?.time ?? now)));
  return (
    <>
      {state === "ended" ? "from" : "since"} <When {...from} /> ·{" "}
      {showSpan(Math.max(0, Math.max(...ends) - Date.parse(from.time)))}
      {state === "ended" && " · ended"}
    </>
  );
}

export function Severity({ incident: { state, symptoms } }: { incident: Incident }) {
  const name = state === "intended" ? state : symptoms[0].to ? "ended" : severityOf(symptoms[0]);
  return <span class={`badge is-${name}`}>{name}</span>;
}

/** With `full`, the card also lists the pods, all symptoms, and the changes that do not explain them. */
export function IncidentCard({ incident, full = false }: { incident: Incident; full?: boolean }) {
  const { address, go, kinds, undo, mayAsk } = useShared();
  const { explained, symptoms, state } = incident;
  const [first, ...others] = symptoms;
  const rest = others.filter((s) => full || !s.to);
  const shown = rest.slice(0, full ? undefined : fewSymptoms);
  const message = symptoms.find((s) => s.message)?.message;
  const crashed = symptoms.find((s) => !s.to && s.pods?.some((p) => p.container));
  const pod = crashed?.pods?.find((p) => p.container);
  const selected = objectOf(first, kinds);
  return (
    <li class={`card incident ${state} is-${first.to ? "ended" : severityOf(first)}`}>
      <header>
        <h3>
          <Severity incident={incident} /> <SymptomLink symptom={first} />
        </h3>
        <p class="since">
          <Since incident={incident} />
          {!full && selected && (
            <button
              type="button"
              class="link more"
              aria-label={`Details of ${selected.kind} ${selected.name}`}
              onClick={() => go({ selected, panel: "broke" })}
            >
              Details
            </button>
          )}
        </p>
      </header>
      {shown.map((s) => (
        <p key={symptomKey(s)} class="symptom">
          <SymptomLink symptom={s} beside={first} />
        </p>
      ))}
      {rest.length > shown.length && <p class="symptom">and {plural(rest.length - shown.length, "more symptom")}</p>}
      {message && <p class="message">{visible(message)}</p>}
      {full && <Pods symptom={symptoms.find((s) => s.podCount) ?? first} />}
      {pod && !address.moment && <LastLines ns={crashed?.namespace ?? ""} pod={pod} lines={full ? 15 : 3} />}
      <Causes
        of={explained}
        brief={!full}
        undoable={undoOf(explained)}
        undo={state !== "ended" && mayAsk("undo") ? (what) => undo({ incident, ...what }) : undefined}
      />
      {explained.pods?.[0]?.container && explained.logUsed === false && explained.confidence !== "proven" && (
        <p class="message">No container log was used as evidence.</p>
      )}
    </li>
  );
}

/** Folds an incident into one line, which opens to its card. An intended change has no card and no undo. */
export function IncidentLine({ incident }: { incident: Incident }) {
  const { now, address, mutes } = useShared();
  const [open, setOpen] = useState(false);
  const { state, symptoms, explained, from } = incident;
  const [{ text, namespace, name, pattern, occurrences, firstSeen, to }] = symptoms;
  const age = (since: string): string => showSpan(Math.max(0, (address.moment?.time ?? now) - Date.parse(since)));
  const note =
    pattern === "recurring" && occurrences
      ? `${plural(occurrences, "time")} in ${age((firstSeen ?? from).time)}`
      : to
        ? `${age(to.time)} ago`
        : `for ${age(from.time)}`;
  const muted = mutes.has(incident);
  const verb = muted ? "Unmute" : "Mute";
  return (
    <li class="line">
      <p>
        <Severity incident={incident} />
        <button
          type="button"
          class="plain text"
          title={visible(text)}
          aria-expanded={open}
          onClick={() => setOpen(!open)}
        >
          {visible(text)}
        </button>
        {namespace && <span class="namespace wide">{namespace}</span>}
        <span class="since wide">{note}</span>
        {state === "known" && (
          <button type="button" class="link" aria-label={`${verb} ${name}`} onClick={() => mutes.set(incident, !muted)}>
            {verb}
          </button>
        )}
      </p>
      {open &&
        (state === "intended" ? (
          <Causes of={explained} brief intended />
        ) : (
          <ol>
            <IncidentCard incident={incident} />
          </ol>
        ))}
    </li>
  );
}
