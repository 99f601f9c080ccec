import { useState } from "preact/hooks";
import { ask } from "../api.ts";
import { useLoaded } from "../data.ts";
import type { Explained, Gaps, Suspect, Undoable } from "../model/causes.ts";
import { type Change, visible } from "../model/change.ts";
import { readable } from "../model/labels.ts";
import { showTime } from "../model/time.ts";
import { plural } from "../model/words.ts";
import { ChangeEntry, foldable } from "./change.tsx";
import { useShared } from "./context.ts";
import { ReleaseNote, When } from "./links.tsx";
import { Problem } from "./problem.tsx";

/** Shows the change itself, with all its fields. */
function Whole({ of: { resource, namespace, name, revision } }: { of: Suspect }) {
  const params = { resource, namespace, name, until: revision, limit: 1 };
  const load = (signal: AbortSignal) => ask<{ items: Change[] }>("logship/past/changes", { params, signal });
  const { value, error } = useLoaded(String(revision), load);
  if (error) return <Problem error={error} what="The change cannot be read" />;
  return (
    <ol>
      {value?.items.map((c) => (
        <ChangeEntry key={c.revision} change={c} />
      ))}
    </ol>
  );
}

type Undo = ((what: Undoable) => void) | undefined;

function SuspectLine({ suspect, undo }: { suspect: Suspect; undo: Undo }) {
  const [open, setOpen] = useState(false);
  const { undo: undoable } = suspect;
  return (
    <li>
      <p title={visible(suspect.text)}>{foldable(visible(readable(suspect.text)))}</p>
      {suspect.evidence && <p class="quiet">Evidence: {visible(readable(suspect.evidence))}</p>}
      {suspect.release && <ReleaseNote release={suspect.release} />}
      <p class="actions">
        <When time={suspect.time} revision={suspect.revision} />
        <button type="button" class="link" aria-expanded={open} onClick={() => setOpen(!open)}>
          {open ? "Hide the change" : "Show the change"}
        </button>
        {undo && undoable && (
          <button type="button" class="link" onClick={() => undo(undoable)}>
            Undo this change…
          </button>
        )}
      </p>
      {open && <Whole of={suspect} />}
    </li>
  );
}

function Suspects({ list = [], undo }: { list: Suspect[] | undefined; undo?: Undo }) {
  return (
    <ol class="suspects">
      {list.map((suspect) => (
        <SuspectLine key={`${suspect.revision}/${suspect.resource}/${suspect.name}`} suspect={suspect} undo={undo} />
      ))}
    </ol>
  );
}

interface Props {
  of: Explained;
  brief?: boolean; // Whether to omit the changes that do not explain it.
  undoable?: Undoable | undefined; // How to undo the likely cause.
  undo?: Undo;
}

/** Shows the likely cause or, if there is none, all suspects as equals. */
export function Causes({ of, brief, undoable, undo }: Props) {
  const known = Boolean(of.likely?.length);
  const unknown = of.verdict === "hidden" ? "The likely cause is a change that you may not see" : "Cause unknown";
  const others = [
    ["Other possible causes", known ? of.possible : []],
    ["Unrelated changes at the same time", of.sameTime],
  ] as const;
  return (
    <div class="causes">
      <div class={known ? "verdict likely" : "verdict unknown"}>
        <h4>{known ? "Likely cause" : visible(of.summary ?? unknown)}</h4>
        {known ? <Suspects list={of.likely} /> : <Suspects list={of.possible} undo={undo} />}
        {undo && undoable && (
          <button type="button" class="primary" onClick={() => undo(undoable)}>
            Undo…
          </button>
        )}
      </div>
      {others.map(
        ([title, list]) =>
          !brief &&
          Boolean(list?.length) && (
            <div key={title} class="others">
              <h4>{title}</h4>
              <Suspects list={list} />
            </div>
          ),
      )}
      {Boolean(of.hidden) && <p class="quiet">Your permissions hide {plural(of.hidden ?? 0, "change")}.</p>}
    </div>
  );
}

/** `what` is "outage" or "symptom". */
export function GapNotes({ of, what }: { of: Gaps; what: string }) {
  const { now } = useShared();
  const notes = [
    of.hidden && `Your permissions hide ${plural(of.hidden, what)}.`,
    of.more && `${plural(of.more, `more ${what}`)} not shown.`,
    of.searchedFrom && `The search went back only to ${showTime(Date.parse(of.searchedFrom.time), now)}.`,
    of.incomplete && "Not every object could be checked.",
    of.notKept,
  ].filter(Boolean);
  return notes.length ? <p class="limits">{notes.join(" ")}</p> : null;
}
