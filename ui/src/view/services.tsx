import { useState } from "preact/hooks";
import type { Stretch } from "../history.ts";
import type { Mark } from "../model/activity.ts";
import { type Filter, matches } from "../model/filter.ts";
import { type Overview, type Service, serviceText } from "../model/overview.ts";
import { sameObject } from "../model/selected.ts";
import { useShared } from "./context.ts";
import { Outages } from "./outages.tsx";

const few = 8;
const most = 1000;
const againMs = 30_000;
const looks = ["", "soon", "bad"];

const gravity = (s: Service): number => (s.ready === 0 ? 2 : Number(s.notReady > 0));

interface Props {
  overview: Overview;
  filter: Filter;
  stretch: Stretch | undefined;
  marks: Mark[];
}

export function Services({ overview, filter, stretch, marks }: Props) {
  const { now, address, go, mayAsk } = useShared();
  const [all, setAll] = useState(false);
  const services = overview.services
    .filter((s) => matches({ ...filter, kind: undefined }, [], s.ns, [s.name]))
    .sort((a, b) => gravity(b) - gravity(a));
  // Looking for outages is much work: it is repeated when addresses come or go, and else seldom.
  const addresses = address.moment ? 0 : overview.services.reduce((sum, s) => sum + (s.ready ?? 0), 0);
  return (
    <>
      <section class="card services" aria-labelledby="services-title">
        <h2 id="services-title">Services {address.moment ? "then" : "now"}</h2>
        {!services.length && <p class="quiet">No Service to show.</p>}
        <ul>
          {services.slice(0, all ? most : few).map((s) => {
            const selected = { kind: "Service", ns: s.ns, name: s.name };
            return (
              <li key={`${s.ns}/${s.name}`}>
                <button
                  type="button"
                  class={looks[gravity(s)]}
                  aria-pressed={sameObject(selected, address.selected)}
                  onClick={() => go({ selected })}
                >
                  <strong>{s.name}</strong>{" "}
                  <span>
                    {s.ns} · {serviceText(s)}
                  </span>
                </button>
              </li>
            );
          })}
        </ul>
        {services.length > few && (
          <button type="button" class="link" aria-expanded={all} onClick={() => setAll(!all)}>
            {all
              ? "Show fewer"
              : services.length > most
                ? `Show ${most} of ${services.length}`
                : `Show all ${services.length}`}
          </button>
        )}
      </section>
      {stretch && mayAsk("outages") && (
        <Outages
          stretch={stretch}
          marks={marks}
          filter={filter}
          version={`${addresses}/${Math.floor(now / againMs)}`}
        />
      )}
    </>
  );
}
