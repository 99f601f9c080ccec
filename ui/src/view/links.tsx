// Times and names that lead somewhere, for who may go there.
import type { ComponentChildren } from "preact";
import { type Reference, selectedOf } from "../model/selected.ts";
import { showTime } from "../model/time.ts";
import { useShared } from "./context.ts";

interface WhenProps {
  time: string;
  revision?: number | undefined;
  look?: string;
  children?: ComponentChildren;
}

export function When({ time, revision, look = "link", children }: WhenProps) {
  const { now, go, mayTravel } = useShared();
  const ms = Date.parse(time);
  return (
    <button
      type="button"
      class={look}
      disabled={!mayTravel}
      title={mayTravel ? `Show the cluster at this moment, ${time}` : time}
      onClick={() => go({ moment: { time: ms, revision } })}
    >
      <time dateTime={time}>{showTime(ms, now)}</time>
      {children}
    </button>
  );
}

export function ObjectLink({ to }: { to: Reference }) {
  const { go } = useShared();
  const selected = selectedOf(to);
  const title = `${to.kind ?? to.resource} ${to.name}`;
  return (
    <>
      {selected ? (
        <button type="button" class="object" onClick={() => go({ selected })}>
          {title}
        </button>
      ) : (
        <b class="object">{title}</b>
      )}
      {to.namespace && <span class="quiet"> in {to.namespace}</span>}
    </>
  );
}
