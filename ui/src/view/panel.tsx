// More about the object that is chosen, in the wide column.
import { useEffect, useRef } from "preact/hooks";
import { at } from "../api.ts";
import type { Panel } from "../model/address.ts";
import { groupOf } from "../model/kinds.ts";
import type { Overview } from "../model/overview.ts";
import { isCutOff } from "../model/recording.ts";
import { allows } from "../model/rules.ts";
import { pathOf, placeOf, placeOfSelected, runsSomething, type Selected, typeOf } from "../model/selected.ts";
import { useRules } from "../permissions.ts";
import { Broke } from "./broke.tsx";
import { Logs, Shell } from "./containers.tsx";
import { useShared } from "./context.ts";
import { Manifest } from "./manifest.tsx";
import { Table } from "./table.tsx";
import { Tree } from "./tree.tsx";

export const panelTitles: Record<Panel, string> = {
  broke: "What broke it?",
  tree: "Tree",
  manifest: "Manifest",
  events: "Events",
  logs: "Logs",
  shell: "Shell",
};

/** Those that this object has, and that the reader may open. */
export function usePanels(s: Selected): Panel[] {
  const { address, mayAsk, recording } = useShared();
  const rules = useRules(s.ns);
  const type = typeOf(s);
  const may = (verb: string, sub = ""): boolean =>
    type !== undefined &&
    allows(rules, { verb, group: groupOf(type.api), resource: type.resource + sub, name: s.name });
  const running = s.kind === "Pod" && !address.moment;
  const offered: Record<Panel, boolean> = {
    broke: mayAsk("what-broke") && may("list"),
    tree: s.ns !== "" && (runsSomething(s) || /^(Ingress|HTTPRoute|ConfigMap|Secret)$/.test(s.kind)),
    manifest: may("get") || (mayAsk("blame") && may("list")),
    events: allows(rules, { verb: "list", group: "", resource: "events" }),
    logs: running && !isCutOff(recording) && may("get", "/log"),
    shell: running && !recording && may("get", "/exec") && may("create", "/exec"),
  };
  return (Object.keys(offered) as Panel[]).filter((panel) => offered[panel]);
}

interface Props {
  selected: Selected;
  panel: Panel;
  overview: Overview;
  revision: number | undefined; // undefined: now
  version: unknown;
}

function Events({ selected: s, revision, version }: Props) {
  const paths = [at(revision, placeOf("api/v1", "events", s.ns, "").collection)];
  const name = s.name.replace(/[\\,=]/g, "\\$&");
  const fieldSelector = `involvedObject.kind=${s.kind},involvedObject.name=${name}`;
  return <Table listing={{ paths, fieldSelector, name }} version={version} nothing="It has no Events." />;
}

function Content(props: Props) {
  const place = placeOfSelected(props.selected);
  const path = place ? pathOf(place) : "";
  switch (props.panel) {
    case "broke":
      return <Broke {...props} />;
    case "tree":
      return <Tree {...props} />;
    case "manifest":
      return <Manifest {...props} />;
    case "events":
      return <Events {...props} />;
    case "logs":
      return <Logs path={path} />;
    case "shell":
      return <Shell path={path} />;
  }
}

export function PanelCard(props: Props) {
  const { go } = useShared();
  const { selected, panel } = props;
  const section = useRef<HTMLElement>(null);
  useEffect(() => {
    section.current?.scrollIntoView({ block: "nearest" });
    section.current?.focus({ preventScroll: true });
  }, []);
  return (
    <section class="card panel" aria-labelledby="panel-title" ref={section} tabIndex={-1}>
      <header>
        <h2 id="panel-title">
          {panelTitles[panel]}{" "}
          <span class="quiet">
            {selected.kind} {selected.name}
            {selected.ns && ` in ${selected.ns}`}
          </span>
        </h2>
        <button type="button" aria-label={`Close ${panelTitles[panel]}`} onClick={() => go({ panel: undefined })}>
          ×
        </button>
      </header>
      <Content {...props} />
    </section>
  );
}
