// Decides what the headline says. It claims that all is well only about what has just been checked.
import { plural } from "./words.ts";

/** The result of a check, or why there is none. */
export type Checked<T> = T | "pending" | "failed" | "forbidden";

export interface Checks {
  /** `count` is the number of new problems. Chronic and recurring ones are either `known` or `muted`. */
  incidents: Checked<{ count: number; known: number; muted: number; more: boolean; incomplete: boolean }>;
  /** The problems that `logship status` lists. */
  health: Checked<string[]>;
  /** The user's permissions hide some objects. */
  partial: boolean;
  /** The page is not live, or comes from a follower that lags. */
  stale: boolean;
  /** A recording lacks a part of the period or of the cluster. */
  unrecorded?: boolean;
}

export function verdictOf({ incidents, health, partial, stale, unrecorded }: Checks): [look: string, text: string] {
  if (typeof incidents === "object" && incidents.count)
    return ["bad", `${incidents.more ? "At least " : ""}${plural(incidents.count, "problem")}`];
  if (typeof health === "object" && health.length) return ["bad", plural(health.length, "cluster problem")];
  if (stale || incidents === "failed" || incidents === "forbidden" || health === "failed")
    return ["unknown", "Health unknown"];
  if (incidents === "pending" || health === "pending") return ["unknown", "Checking…"];
  if (incidents.incomplete) return ["unknown", "Search unfinished"];
  if (incidents.known) return ["known", plural(incidents.known, "known problem")];
  if (incidents.muted) return ["unknown", plural(incidents.muted, "muted problem")];
  if (unrecorded && !partial) return ["good", "No problem in what was recorded"];
  if (partial || health === "forbidden") return ["good", "No problem in what you can see"];
  return ["good", incidents.more ? "No problem found so far" : "No problems"];
}
