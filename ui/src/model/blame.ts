// A manifest with the change that last set each line, as /logship/past/blame tells it.
import type { Authored } from "./change.ts";
import type { Reference } from "./selected.ts";

type Setter = Authored & { unknown?: string }; // why the log does not say who it was

export interface Blame {
  object: Reference;
  deleted?: Authored;
  changes: Setter[]; // newest first
  lines: { text: string; change: number }[];
}

/** Neighbouring lines of one change. */
export interface Run {
  line: number; // the first
  text: string;
  change: Setter;
  newest: boolean; // of several changes
}

export function runsOf({ changes, lines }: Blame): Run[] {
  const runs: Run[] = [];
  for (const [line, { text, change: index }] of lines.entries()) {
    const change = changes[index];
    const last = runs.at(-1);
    if (last && last.change === change) last.text += `\n${text}`;
    else if (change) runs.push({ line, text, change, newest: index === 0 && changes.length > 1 });
  }
  return runs;
}
