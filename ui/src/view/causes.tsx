import { useState } from "preact/hooks";
import { ask } from "../api.ts";
import { useLoaded } from "../data.ts";
import type { Explained, Gaps, Suspect } from "../model/causes.ts";
import { type Change, visible } from "../model/change.ts";
import { showTime } from "../model/time.ts";
import { plural } from "../model/troubles.ts";
import { ChangeEntry } from "./change.tsx";
import { useShared } from "./context.ts";
import { When } from "./links.tsx";
import { Problem } from "./problem.tsx";

/** The change itself, with its fields and the way to take it back. */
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

function SuspectLine({ suspect }: { suspect: Suspect }) {
  const [open, setOpen] = useState(false);
  return (
    <li>
      <When time={suspect.time} revision={suspect.revision} />
      <div>
        <p>
          {visible(suspect.text)}{" "}
          <button type="button" class="link" aria-expanded={open} onClick={() => setOpen(!open)}>
            {open ? "Less" : "Show the change"}
          </button>
        </p>
        {suspect.evidence && <p class="quiet">Evidence: {visible(suspect.evidence)}</p>}
        {open && <Whole of={suspect} />}
      </div>
    </li>
  );
}

const ranks = [
  ["likely", "Likely cause"],
  ["possible", "Connected, but nothing shows that it did harm"],
  ["sameTime", "Only at the same time"],
] as const;

/** `brief`: only what is likely. */
export function Causes({ of, brief }: { of: Explained; brief?: boolean }) {
  return (
    <div class="causes">
      {!of.likely?.length && (
        <p class="unknown">
          {of.verdict === "hidden"
            ? "The likely cause is a change that you may not see."
            : "The cause is unknown: no change in the log explains it."}
        </p>
      )}
      {ranks.slice(0, brief ? 1 : ranks.length).map(([rank, title]) =>
        of[rank]?.length ? (
          <div key={rank} class={rank}>
            <h4>{title}</h4>
            <ol>
              {of[rank].map((suspect) => (
                <SuspectLine key={suspect.revision} suspect={suspect} />
              ))}
            </ol>
          </div>
        ) : null,
      )}
      {!brief && Boolean(of.hidden) && <p class="quiet">Your rights hide {plural(of.hidden ?? 0, "change")}.</p>}
    </div>
  );
}

/** `what`: "outage", "trouble" */
export function GapNotes({ of, what }: { of: Gaps; what: string }) {
  const { now } = useShared();
  const notes = [
    of.hidden && `Your rights hide ${plural(of.hidden, what)}.`,
    of.more && `${plural(of.more, `more ${what}`)} did not fit.`,
    of.searchedFrom &&
      `The search went back only to ${showTime(Date.parse(of.searchedFrom.time), now)}: zoom in on the time before.`,
    of.incomplete && "Not every object could be looked at.",
    of.notKept,
  ].filter(Boolean);
  return notes.length ? <p class="limits">{notes.join(" ")}</p> : null;
}
