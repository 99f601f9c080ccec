import { render } from "preact";
import { useCallback, useEffect, useMemo, useRef, useState } from "preact/hooks";
import { forgetToken, isRefusal, setToken } from "./api.ts";
import { useKinds, useOverview } from "./data.ts";
import { useActivity, useStretch } from "./history.ts";
import { findRoutines, type Mark, routineKey } from "./model/activity.ts";
import { type Address, moveOn, readAddress, writeAddress } from "./model/address.ts";
import type { Change } from "./model/change.ts";
import { type Filter, matches, paramsOf, readFilter } from "./model/filter.ts";
import { apiOf } from "./model/kinds.ts";
import { allowsPath } from "./model/rules.ts";
import { placeOf, type Selected } from "./model/selected.ts";
import { type Moment, type Span, showTime } from "./model/time.ts";
import { findTroubles } from "./model/troubles.ts";
import { forgetRights, useRules } from "./rights.ts";
import { Changes } from "./view/changes.tsx";
import { type Shared, SharedContext } from "./view/context.ts";
import { Details } from "./view/details.tsx";
import { Login } from "./view/login.tsx";
import { ClusterMap } from "./view/map.tsx";
import { Objects } from "./view/objects.tsx";
import { PanelCard } from "./view/panel.tsx";
import { Problem } from "./view/problem.tsx";
import { Restore, type Wanted } from "./view/restore.tsx";
import { Search } from "./view/search.tsx";
import { Services } from "./view/services.tsx";
import { Slider } from "./view/slider.tsx";
import { CopyLink, Headline, Limits, MomentBar, Views } from "./view/top.tsx";
import { Troubles } from "./view/troubles.tsx";

const hour = 3_600_000;

/** `logship ui` puts its secret into the address, where it does not stay. */
function takeAddress(): Address {
  const token = new URLSearchParams(location.hash.slice(1)).get("token");
  if (token) setToken(token);
  const address = readAddress(location.hash);
  history.replaceState(null, "", location.pathname + writeAddress(address));
  return address;
}

/** The browser's Back leads to the view before, but not through each key and each move of the slider. */
function useAddress(): [Address, Shared["go"]] {
  const [address, setAddress] = useState(takeAddress);
  const latest = useRef(address);
  useEffect(() => {
    const follow = (): void => {
      latest.current = takeAddress();
      setAddress(latest.current);
    };
    addEventListener("popstate", follow);
    return () => removeEventListener("popstate", follow);
  }, []);
  const go = useCallback((to: Partial<Address>) => {
    latest.current = moveOn(latest.current, to);
    setAddress(latest.current);
    const hash = writeAddress(latest.current);
    const small = hash === location.hash || Object.keys(to).every((key) => key === "filter" || key === "moment");
    history[small ? "replaceState" : "pushState"](null, "", location.pathname + hash);
  }, []);
  return [address, go];
}

function useNow(): number {
  const [now, setNow] = useState(Date.now());
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), 1000);
    return () => clearInterval(timer);
  }, []);
  return now;
}

/** The time line, and on it the changes of people that fit the filter. No span: the reader may not have them. */
function useTimeline(span: Span | undefined, moment: Moment | undefined, filter: Filter, version: unknown) {
  const stretch = useStretch(span, moment, version);
  const scope = { ...paramsOf(filter), people: String(!filter.user) };
  const activity = useActivity(stretch.value, scope, version).value;
  const all = activity?.marks;
  const sorted = useMemo(() => {
    // Who asks for one user wants to see all that this user did.
    const routines = filter.user ? [] : findRoutines(all ?? []);
    const keys = new Set(routines.map((r) => r.key));
    const isRoutine = (m: Mark): boolean => !m.caller && keys.has(routineKey(m));
    return {
      routines,
      marks: all?.filter((m) => !isRoutine(m)) ?? [],
      routine: all?.filter(isRoutine) ?? [],
      users: [...new Set(all?.flatMap((m) => [m.who, m.caller?.user ?? m.who]))],
      except: [...keys].sort().join(","),
    };
  }, [all, filter.user]);
  return {
    ...sorted,
    stretch: stretch.value,
    cut: activity?.more ?? false,
    scope: { ...scope, except: sorted.except },
  };
}

function wantedBefore(c: Change, now: number): Wanted {
  return {
    place: placeOf(apiOf(c.apiVersion), c.resource.split(".")[0] ?? c.resource, c.namespace ?? "", c.name),
    title: `${c.kind} ${c.name}`,
    revision: c.revision - 1,
    when: `before ${showTime(Date.parse(c.time), now)}`,
  };
}

function Cluster({ logOut }: { logOut: () => void }) {
  const [address, go] = useAddress();
  const { view, moment, selected, panel } = address;
  const [wanted, setWanted] = useState<Wanted>();
  const now = useNow();
  const rules = useRules("");
  const mayAsk = (question: string): boolean => allowsPath(rules, `/logship/past/${question}`);
  const mayTravel = allowsPath(rules, "/logship/at/1");
  const past = mayAsk("changes");
  const { value: overview, error, loading, pulse } = useOverview(moment);
  const kinds = useKinds();
  const filter = useMemo(() => readFilter(address.filter, kinds), [address.filter, kinds]);
  const revision = moment && overview?.revision;
  const version = moment ? "past" : overview?.revision;
  const span = address.span ?? { ms: view === "services" ? 12 * hour : hour };
  const ticking = moment ? version : `${version}/${Math.floor(now / 15_000)}`; // time passes without changes, too
  const timeline = useTimeline(past ? span : undefined, moment, filter, ticking);
  const troubles = useMemo(() => (overview ? findTroubles(overview) : []), [overview]);
  const known = useMemo(() => ({ overview, kinds, users: timeline.users }), [overview, kinds, timeline.users]);
  const select = useCallback((s: Selected | undefined) => go({ selected: s }), [go]);
  // The clock draws the page every second; the map may have thousands of buttons.
  const map = useMemo(
    () => overview && <ClusterMap overview={overview} filter={filter} selected={selected} select={select} />,
    [overview, filter, selected, select],
  );
  const unknown = isRefusal(error, 401);
  useEffect(() => {
    if (unknown) logOut();
  }, [unknown, logOut]);
  const restore = (c: Change): void => setWanted(wantedBefore(c, now));
  const main = () => {
    if (!overview) return loading && <p class="quiet">Reading the cluster…</p>;
    if (selected && panel)
      return <PanelCard key={JSON.stringify([selected, panel])} {...{ selected, panel, revision, version }} />;
    if (view === "objects") return <Objects overview={overview} kinds={kinds} filter={filter} />;
    if (view === "services") return <Services overview={overview} filter={filter} {...timeline} />;
    return (
      <>
        <Troubles troubles={troubles.filter(({ about }) => matches(filter, [about.kind], about.ns, [about.name]))} />
        {map}
      </>
    );
  };
  return (
    <SharedContext.Provider value={{ now, address, go, restore, mayAsk, mayTravel }}>
      <header class="top">
        <h1>Logship</h1>
        {overview && <Headline overview={overview} troubles={troubles} busy={loading} />}
        <MomentBar pulse={pulse} busy={loading} />
      </header>
      <Limits hidden={overview?.hidden} past={past || !rules} />
      {past && <Slider span={span} {...timeline} />}
      <div class="toolbar">
        <Views />
        <Search known={known} />
        <CopyLink stretch={timeline.stretch} overview={overview} />
        {filter.unknownKind && <p class="quiet note">No kind is called “{filter.unknownKind}”, so all are shown.</p>}
      </div>
      {error !== undefined && !unknown && (
        <Problem error={error} what={overview ? "What is shown may be old" : "The cluster cannot be shown"} />
      )}
      <main class={past || selected || !rules ? "" : "alone"} aria-busy={loading}>
        <div class="left">{main()}</div>
        <div class="right">
          {overview && selected && <Details overview={overview} selected={selected} />}
          {past && <Changes filter={filter} routines={timeline.routines} version={version} />}
        </div>
      </main>
      {wanted && <Restore wanted={wanted} close={() => setWanted(undefined)} />}
    </SharedContext.Provider>
  );
}

function Page() {
  const [login, setLogin] = useState<{ refused: boolean }>();
  const logOut = useCallback(() => {
    setLogin({ refused: sessionStorage.length > 0 });
    forgetToken();
  }, []);
  const entered = (): void => {
    forgetRights();
    setLogin(undefined);
  };
  return login ? <Login refused={login.refused} entered={entered} /> : <Cluster logOut={logOut} />;
}

const root = document.getElementById("page");
if (root) render(<Page />, root);
