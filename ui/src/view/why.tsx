import { ask } from "../api.ts";
import { useLoaded } from "../data.ts";
import { type Authored, type Link, visible } from "../model/change.ts";
import type { Reference } from "../model/selected.ts";
import { When } from "./links.tsx";
import { Problem } from "./problem.tsx";

/** The request behind a change of a client. */
function Request({ change: { caller, auditID } }: { change: Authored }) {
  const properties = {
    "Logged in as": caller?.user,
    Request: [caller?.verb, caller?.subresource].filter(Boolean).join(" "),
    Program: caller?.agent,
    From: caller?.address,
    "Audit-Id": auditID,
  };
  return (
    <dl class="properties">
      {Object.entries(properties).map(
        ([name, value]) =>
          value && (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{visible(value)}</dd>
            </div>
          ),
      )}
    </dl>
  );
}

/** How a change came about, back to a request. */
export function Why({ of, change }: { of: Reference; change: Authored }) {
  const { value, error } = useLoaded(`why/${change.revision}`, (signal) =>
    ask<{ chain: Link[] }>("logship/past/why", {
      params: { resource: of.resource, namespace: of.namespace, name: of.name, at: change.revision },
      signal,
    }),
  );
  if (error) return <Problem error={error} what="The cause cannot be read" />;
  if (!value) return <p class="quiet">Looking for the cause…</p>;
  return (
    <div class="why">
      <ol>
        {value.chain.map((link) => (
          <li key={`${link.revision}/${link.text}`}>
            {visible(link.text)} {link.time && <When time={link.time} revision={link.revision} />}
          </li>
        ))}
      </ol>
      {change.caller && <Request change={change} />}
    </div>
  );
}
