// Keeps the problems that `logship status` lists up to date.
import { ask, isRefusal, within } from "./api.ts";
import { useLoaded } from "./data.ts";
import { allowsPath, type Rules } from "./model/rules.ts";
import type { Checked } from "./model/verdict.ts";

const againMs = 5000;
const timeoutMs = 15_000;

async function loadHealth(signal: AbortSignal): Promise<Checked<string[]>> {
  const status = await within(timeoutMs, signal, (signal) =>
    ask<{ concerns?: string[] }>("logship/status", { signal }),
  );
  return Array.isArray(status.concerns) ? status.concerns : "failed";
}

/** The masters keep no history of their health, so the past has no such problems. */
export function useHealth(rules: Rules | undefined, isPast: boolean, now: number): Checked<string[]> {
  const mayAsk = allowsPath(rules, "/logship/status");
  const version = !document.hidden && Math.floor(now / againMs);
  const { value, error, other } = useLoaded(mayAsk && !isPast ? "health" : undefined, loadHealth, version);
  if (isPast) return [];
  if ((rules && !mayAsk) || isRefusal(error, 403)) return "forbidden";
  if (error !== undefined) return "failed";
  return value && !other ? value : "pending";
}
