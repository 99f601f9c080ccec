// What /logship/recording says about the recorded cluster, and about the history that is missing.

import { visible } from "./change.ts";

export interface Gap {
  fromMs: number;
  toMs?: number; // It is absent while the gap is open.
  resources?: string[]; // It is absent if all kinds are affected.
  reason?: string;
}

export interface Recording {
  server?: string;
  context?: string;
  listedMs?: number; // When the first lists were complete.
  namespaces?: string[];
  unrecorded?: { resource: string; reason?: string }[];
  audit?: boolean;
  gaps: Gap[];
}

/** Returns the gaps that overlap a period. The time before the first lists counts as one. */
export function gapsBetween(recording: Recording | undefined, since: number, until: number): Gap[] {
  if (!recording) return [];
  const { listedMs, gaps } = recording;
  const start: Gap = listedMs
    ? { fromMs: 0, toMs: listedMs - 1, reason: "recording had not begun, so history is missing or reconstructed" }
    : { fromMs: 0, reason: "the recorder is still reading the cluster's objects" };
  return [start, ...gaps].filter((gap) => gap.fromMs <= until && (gap.toMs ?? Infinity) >= since);
}

/** Returns the gaps at a point in time, or the open ones. */
export function gapsAt(recording: Recording | undefined, time = Infinity): Gap[] {
  return gapsBetween(recording, time, time);
}

export function isCutOff(recording: Recording | undefined): boolean {
  return Boolean(recording?.gaps.some((gap) => !gap.toMs && !gap.resources));
}

export function showSource({ context, server }: Recording): string {
  return visible(context || server || "a cluster");
}

export function showGap({ fromMs, toMs, resources, reason }: Gap, showTime: (ms: number) => string): string {
  const from = fromMs ? ` ${toMs ? "from" : "since"} ${showTime(fromMs)}` : "";
  const to = toMs ? ` until ${showTime(toMs)}` : "";
  const kinds = resources?.length ? ` (${resources.slice(0, 5).join(", ")}${resources.length > 5 ? ", …" : ""})` : "";
  return `Not recorded${from}${to}${kinds}${reason ? `: ${reason}` : ""}.`;
}
