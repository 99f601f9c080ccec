// Summarizes /logship/sites, which describes the masters of all sites of the cluster.
import { showSpan } from "./time.ts";

export interface SiteMaster {
  site: string;
  apiAddress: string;
  role: "leader" | "voter" | "follower";
  answers: boolean;
  serves: boolean;
  sameBranch: boolean;
  lagSeconds?: number;
}

/** The response has no fields if the cluster has only one site. */
export interface Sites {
  leading?: string;
  rival?: string;
  masters?: SiteMaster[];
}

export interface SiteSummary {
  name: string;
  text: string;
  /** One line for each master. */
  details: string;
  hasProblem: boolean;
}

/** `logship status` highlights a lag from the same value on. */
export const highLagSeconds = 10;

export function showLag(seconds: number): string {
  return seconds < highLagSeconds ? `${seconds.toFixed(1)} s` : showSpan(seconds * 1000);
}

const isReady = (m: SiteMaster): boolean => m.serves && m.sameBranch;

function describeMaster(m: SiteMaster): string {
  const state = isReady(m) ? "ready" : m.answers ? "not ready" : "down";
  return `${m.apiAddress}: ${m.role === "follower" ? "standby" : m.role}, ${state}${m.lagSeconds === undefined ? "" : `, ${showLag(m.lagSeconds)} behind`}`;
}

/** A site is as far behind as its best standby master, because a promotion collects the entries of all. */
function summarizeSite(name: string, sites: Sites): SiteSummary {
  const masters = (sites.masters ?? []).filter((m) => m.site === name);
  const ready = masters.filter(isReady).length;
  const lag = Math.min(...masters.map((m) => (m.sameBranch ? m.lagSeconds : undefined) ?? Infinity));
  const follows = name !== sites.leading && name !== sites.rival;
  const parts = [follows ? "is a standby" : name === sites.leading ? "leads" : "was promoted as well"];
  if (follows && lag < Infinity) parts.push(`${showLag(lag)} behind`);
  if (ready < masters.length) parts.push(`${ready} of ${masters.length} masters ready`);
  return {
    name,
    text: parts.join(", "),
    details: masters.map(describeMaster).join("\n"),
    hasProblem: ready < masters.length || (follows && lag >= highLagSeconds),
  };
}

export function summarizeSites(sites: Sites): SiteSummary[] {
  const names = [...new Set((sites.masters ?? []).map((m) => m.site))];
  return names.length > 1 ? names.map((name) => summarizeSite(name, sites)) : [];
}
