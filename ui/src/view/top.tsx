// The top of the page: is everything well, when is this, and what is shown?
import { useEffect, useState } from "preact/hooks";
import { publicAddress, standbyLag } from "../api.ts";
import type { Loaded, Pulse } from "../data.ts";
import type { Diagnosed } from "../diagnosis.ts";
import type { Stretch } from "../history.ts";
import { type View, views, writeAddress } from "../model/address.ts";
import { visible } from "../model/change.ts";
import { type Incident, severityOf } from "../model/incidents.ts";
import type { Overview } from "../model/overview.ts";
import { gapsAt, isCutOff, showSource } from "../model/recording.ts";
import { highLagSeconds } from "../model/sites.ts";
import { showAgo, showTime } from "../model/time.ts";
import { type Checks, verdictOf } from "../model/verdict.ts";
import { plural } from "../model/words.ts";
import type { Mutes } from "../mutes.ts";
import { useShared } from "./context.ts";

/** The diagnosis of the present is repeated every minute, so an older one means that a request hangs. */
const diagnosisValidMs = 150_000;

function checkedIncidents(
  diagnosis: Loaded<Diagnosed> | undefined,
  mutes: Mutes,
  askedAfter: number,
): Checks["incidents"] {
  if (!diagnosis) return "forbidden";
  const { value, error, other } = diagnosis;
  const count = value?.incidents.filter((i) => i.state === "problem").length ?? 0;
  if (!count && error) return "failed";
  if (!value || (!count && (other || value.asked < askedAfter))) return "pending";
  const known = value.incidents.filter((i) => i.state === "known");
  const muted = known.filter(mutes.has).length;
  return {
    count,
    known: known.length - muted,
    muted,
    more: Boolean(value.more),
    incomplete: Boolean(value.incomplete),
  };
}

interface HeadlineProps {
  overview: Overview;
  diagnosis: Loaded<Diagnosed> | undefined; // It is undefined if the user may not ask.
  namespace: string; // The diagnosis covers only this namespace, unless it is empty.
  health: Checks["health"];
  pulse: Pulse | undefined;
  busy: boolean;
}

export function Headline({ overview, diagnosis, namespace, health, pulse, busy }: HeadlineProps) {
  const { identity, address, now, mutes, recording } = useShared();
  const { user } = identity;
  const cluster = recording ? showSource(recording) : identity.cluster;
  const isLive = pulse && now <= pulse.due && (standbyLag() ?? 0) < highLagSeconds;
  const [look, text] = verdictOf({
    incidents: checkedIncidents(diagnosis, mutes, address.moment ? 0 : now - diagnosisValidMs),
    health,
    partial: Boolean(overview.hidden || diagnosis?.value?.hidden),
    stale:
      (!address.moment && !isLive) ||
      gapsAt(recording, address.moment?.time).length > 0 ||
      Boolean(diagnosis?.value?.notRecorded?.namespace),
    unrecorded: Boolean(diagnosis?.value?.notRecorded),
  });
  useEffect(() => {
    document.title = [look === "bad" && text, cluster, user, "Logship"].filter(Boolean).join(" · ");
  }, [look, text, cluster, user]);
  const ready = overview.nodes.filter((n) => n.ready).length;
  const nodes = `${ready === overview.nodes.length ? "" : `${ready} of `}${plural(overview.nodes.length, "node")}`;
  return (
    <div class={`headline ${look}`} role="status" aria-busy={busy || Boolean(diagnosis?.other)}>
      <strong>
        {text}
        {namespace && !text.includes("cluster") && <small> ({visible(namespace)})</small>}
      </strong>
      <span>
        {!overview.hidden?.nodes && `${nodes} · `}
        {plural(overview.count, "pod")}
      </span>
    </div>
  );
}

export function ClusterProblems({ health }: { health: Checks["health"] }) {
  if (typeof health === "string" || !health.length) return null;
  return (
    <details class="limits has-problem">
      <summary>
        <code>logship status</code> reports {plural(health.length, "cluster problem")}
      </summary>
      {health.map((problem) => (
        <p key={problem}>{problem}</p>
      ))}
    </details>
  );
}

export function Whereabouts() {
  const {
    identity: { cluster, user },
    recording,
  } = useShared();
  return (
    <p class="whereabouts">
      <b title="Cluster">{recording ? showSource(recording) : cluster}</b> {user && <span title="User">as {user}</span>}
    </p>
  );
}

export function MomentBar({ pulse, busy }: { pulse: Pulse | undefined; busy: boolean }) {
  const { now, address, go, recording } = useShared();
  const { moment } = address;
  const heard = pulse && <time>{showTime(pulse.heard, now)}</time>;
  if (!moment && isCutOff(recording))
    return (
      <p class="moment lost" role="status">
        Not recording
      </p>
    );
  if (!moment && pulse && now <= pulse.due)
    return (
      <p class="moment live">
        <i aria-hidden="true" /> Live {heard}
      </p>
    );
  if (!moment)
    return (
      <p class={busy ? "moment" : "moment lost"} role="status">
        {busy ? "Reading…" : "Not live"} {heard && <>since {heard}</>}
      </p>
    );
  return (
    <p class="moment past">
      As it was <time dateTime={new Date(moment.time).toISOString()}>{showTime(moment.time, now)}</time>
      {busy ? <span class="later">reading…</span> : <span>{showAgo(moment.time, now)}</span>}
      <button type="button" onClick={() => go({ moment: undefined })}>
        Back to now
      </button>
    </p>
  );
}

/** Says what the reader's permissions keep from the page. */
export function Limits({ hidden, past, confined }: { hidden: Overview["hidden"]; past: boolean; confined: string }) {
  const names = { nodes: "node", workloads: "workload", services: "Service", pods: "pod" } as const;
  const counts = (Object.keys(names) as (keyof typeof names)[]).flatMap((part) =>
    hidden?.[part] ? plural(hidden[part], names[part]) : [],
  );
  if (!counts.length && past && !confined) return null;
  return (
    <p class="limits" role="note">
      {counts.length > 0 &&
        `You see a part of the cluster. Your permissions hide ${counts.join(", ")}, and their changes. `}
      {confined && `You may read the history of the namespace ${confined}, so only that is shown.`}
      {!past && "You may not read the history, so incidents, the timeline and changes are missing."}
    </p>
  );
}

const titles: Record<View, string> = { pods: "Pods", incidents: "Incidents", services: "Services", objects: "Objects" };

export function Views({ problems }: { problems: Incident[] }) {
  const { address, go } = useShared();
  return (
    <nav class="views" aria-label="Views">
      {views.map((view) => (
        <button
          type="button"
          key={view}
          aria-current={view === address.view && !address.panel ? "page" : undefined}
          onClick={() => go({ view, panel: undefined })}
        >
          {titles[view]}
          {view === "incidents" && problems[0] && (
            <span class={`badge is-${severityOf(problems[0].symptoms[0])}`}>{problems.length}</span>
          )}
        </button>
      ))}
    </nav>
  );
}

/** The link names the stretch of time that is shown, not "the last hour", and never a token. */
export function CopyLink({ stretch, overview }: { stretch: Stretch | undefined; overview: Overview | undefined }) {
  const { address, mayTravel } = useShared();
  const [copied, setCopied] = useState<{ link: string; done: boolean }>();
  const copy = async (): Promise<void> => {
    const until = stretch && stretch.until + (stretch.open ? 1000 : 0); // its last second, by the cluster's clock
    const span = stretch && until ? { ms: until - stretch.since, until } : undefined;
    // Tomorrow, the answer to "What broke it?" would be another one.
    const moment = address.moment ?? (address.panel === "broke" && mayTravel ? overview : undefined);
    const link = publicAddress() + writeAddress({ ...address, span, moment });
    const done = await navigator.clipboard?.writeText(link).then(
      () => true,
      () => false,
    );
    setCopied({ link, done });
  };
  return (
    <>
      <button type="button" class="copy" onClick={copy}>
        Copy link
      </button>
      {copied && (
        <p class="copied" role="status">
          {copied.done ? "Copied." : "Copy it from here."} It opens in a browser, or with <code>logship ui 'LINK'</code>
          <input readOnly aria-label="Link" value={copied.link} onFocus={(event) => event.currentTarget.select()} />
          <button type="button" aria-label="Hide the link" onClick={() => setCopied(undefined)}>
            ×
          </button>
        </p>
      )}
    </>
  );
}
