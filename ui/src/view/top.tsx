// The top of the page: is everything well, when is this, and what is shown?
import { useState } from "preact/hooks";
import { publicAddress } from "../api.ts";
import type { Pulse } from "../data.ts";
import type { Stretch } from "../history.ts";
import { type View, views, writeAddress } from "../model/address.ts";
import type { Overview } from "../model/overview.ts";
import { showAgo, showTime } from "../model/time.ts";
import { plural, type Trouble } from "../model/troubles.ts";
import { useShared } from "./context.ts";

export function Headline({ overview, troubles, busy }: { overview: Overview; troubles: Trouble[]; busy: boolean }) {
  const bad = troubles.filter((t) => t.severity === 2).length;
  const rest = troubles.length - bad;
  const well = overview.hidden ? "No problem in what you can see" : "Everything is running";
  const text = bad ? plural(bad, "problem") : rest ? `${plural(rest, "workload")} not complete yet` : well;
  const ready = overview.nodes.filter((n) => n.ready).length;
  const nodes = `${ready === overview.nodes.length ? "" : `${ready} of `}${plural(overview.nodes.length, "node")}`;
  return (
    <div class={`headline ${bad ? "bad" : rest ? "soon" : "good"}`} role="status" aria-busy={busy}>
      <strong>{text}</strong>
      <span>
        {!overview.hidden?.nodes && `${nodes} · `}
        {plural(overview.count, "pod")}
      </span>
    </div>
  );
}

export function MomentBar({ pulse, busy }: { pulse: Pulse | undefined; busy: boolean }) {
  const { now, address, go } = useShared();
  const { moment } = address;
  const heard = pulse && <time>{showTime(pulse.heard, now)}</time>;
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

/** Says what the reader's rights keep from the page. */
export function Limits({ hidden, past }: { hidden: Overview["hidden"]; past: boolean }) {
  const names = { nodes: "node", workloads: "workload", services: "Service", pods: "pod" } as const;
  const counts = (Object.keys(names) as (keyof typeof names)[]).flatMap((part) =>
    hidden?.[part] ? plural(hidden[part], names[part]) : [],
  );
  if (!counts.length && past) return null;
  return (
    <p class="limits" role="note">
      {counts.length > 0 && `You see a part of the cluster. Your rights hide ${counts.join(", ")}, and their changes. `}
      {!past && "You may not read the past, so the time line and the changes are missing."}
    </p>
  );
}

const titles: Record<View, string> = { pods: "Pods", services: "Services", objects: "Objects" };

export function Views() {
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
      <button type="button" onClick={copy}>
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
