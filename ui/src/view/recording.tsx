// Shows that the page is about a recording of another cluster, and what that recording lacks.
import { ask } from "../api.ts";
import { useLoaded } from "../data.ts";
import type { Stretch } from "../history.ts";
import { visible } from "../model/change.ts";
import type { Overview } from "../model/overview.ts";
import { type Gap, gapsAt, gapsBetween, type Recording, showGap, showSource } from "../model/recording.ts";
import { showTime } from "../model/time.ts";
import { plural } from "../model/words.ts";
import { useShared } from "./context.ts";

const mostGaps = 20;

/** Returns undefined for an ordinary cluster. A gap opens or closes with a new revision. */
export function useRecording(overview: Overview | undefined): Recording | undefined {
  const load = (signal: AbortSignal) => ask<Recording>("logship/recording", { signal });
  return useLoaded(overview?.recording ? "recording" : undefined, load, overview?.revision).value;
}

const gapText = (gap: Gap, now: number): string => visible(showGap(gap, (ms) => showTime(ms, now)));

export function RecordingBar() {
  const { recording, now, address } = useShared();
  if (!recording) return null;
  const { server, context, listedMs, namespaces, unrecorded = [], audit, gaps } = recording;
  const parts = [
    context && server,
    listedMs && `since ${showTime(listedMs, now)}`,
    namespaces?.length && `only ${plural(namespaces.length, "namespace")}`,
    gaps.length && plural(gaps.length, "gap"),
    unrecorded.length && `${plural(unrecorded.length, "kind")} not recorded`,
  ];
  const notes = [
    audit
      ? "Users are named where the audit log identifies them."
      : "Without the audit log, changes name programs instead of users.",
    ...(namespaces?.length ? [`Recorded namespaces: ${namespaces.join(", ")}.`] : []),
    ...gaps.slice(-mostGaps).map((gap) => gapText(gap, now)),
    ...unrecorded.map(({ resource, reason }) => `Not recorded: ${resource}${reason ? ` (${reason})` : ""}.`),
  ];
  const current = gapsAt(recording, address.moment?.time).at(-1);
  return (
    <>
      <details class="limits recording">
        <summary>
          Recording of <b>{showSource(recording)}</b>
          {parts.filter(Boolean).map((part) => visible(` · ${part}`))}
        </summary>
        {notes.map((note) => (
          <p key={note}>{visible(note)}</p>
        ))}
      </details>
      {current && (
        <p class="limits has-problem" role="note">
          {gapText(current, now)} The cluster may differ from what is shown.
        </p>
      )}
    </>
  );
}

export function GapBars({ stretch: { since, until } }: { stretch: Stretch }) {
  const { recording, now } = useShared();
  const percent = (ms: number): number => 100 * Math.max(0, Math.min(1, (ms - since) / (until - since || 1)));
  return (
    <>
      {gapsBetween(recording, since, until).map((gap) => (
        <i
          key={`${gap.fromMs}/${gap.resources}`}
          class="unrecorded"
          title={gapText(gap, now)}
          style={{ left: `${percent(gap.fromMs)}%`, right: `${100 - percent(gap.toMs ?? until)}%` }}
        />
      ))}
    </>
  );
}
