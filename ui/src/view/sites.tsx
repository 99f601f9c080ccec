// The line below the header that shows the cluster's sites, and the notice on a page that a standby master serves.
import { useRef } from "preact/hooks";
import { ask, standbyLag } from "../api.ts";
import { useLoaded } from "../data.ts";
import { highLagSeconds, type SiteSummary, type Sites, showLag, summarizeSites } from "../model/sites.ts";
import { useShared } from "./context.ts";

const againMs = 3000;
const oneSiteAgainMs = 60_000;

/** A user who may not list the sites asks for the version instead, because every response of a standby master has its lag. */
function useSites(mayList: boolean): SiteSummary[] {
  const { now } = useShared();
  const hasSites = useRef(false);
  const follows = standbyLag() !== undefined;
  const load = async (signal: AbortSignal) =>
    summarizeSites(await ask<Sites>(mayList ? "logship/sites" : "version", { signal }));
  const version = !document.hidden && Math.floor(now / (hasSites.current || follows ? againMs : oneSiteAgainMs));
  const { value = [], error } = useLoaded(mayList || follows ? String(mayList) : undefined, load, version);
  hasSites.current = value.length > 0;
  return error === undefined ? value : [];
}

export function SiteBar({ mayList }: { mayList: boolean }) {
  const sites = useSites(mayList);
  const lag = standbyLag();
  return (
    <>
      {sites.length > 0 && (
        <ul class="sites" aria-label="Sites">
          {sites.map((site) => (
            <li key={site.name} class={site.hasProblem ? "has-problem" : ""} title={site.details}>
              <b>{site.name}</b> {site.text}
            </li>
          ))}
        </ul>
      )}
      {lag !== undefined && (
        <p class={lag < highLagSeconds ? "limits" : "limits has-problem"}>
          A standby master serves this web UI, so it may lack changes from the last {showLag(lag)}. Changes must be made
          at the leading site.
        </p>
      )}
    </>
  );
}
