import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import type { Destination } from "../destination.ts";
import { useShared } from "./context.ts";
import { Problem } from "./problem.tsx";

interface Props {
  title: string;
  namespaces: string[];
  to?: Destination | undefined;
  close: () => void;
  children: ComponentChildren;
}

/** A dialog that changes the cluster. It always says where, and as whom. */
export function Dialog({ title, namespaces, to, close, children }: Props) {
  const { cluster, user } = { ...useShared().identity, ...to };
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current?.showModal(), []);
  const names = [...new Set(namespaces.filter(Boolean))];
  const properties = {
    Cluster: cluster,
    [names.length > 1 ? "Namespaces" : "Namespace"]: names.join(", "),
    User: user,
  };
  return (
    <dialog ref={dialog} onClose={close} aria-labelledby="dialog-title">
      <h2 id="dialog-title">{title}</h2>
      <dl class="where">
        {Object.entries(properties).map(
          ([name, value]) =>
            value && (
              <div key={name}>
                <dt>{name}</dt>
                <dd>{value}</dd>
              </div>
            ),
        )}
      </dl>
      {to?.problem !== undefined && <Problem error={to.problem} what="This page cannot change the recorded cluster" />}
      {children}
    </dialog>
  );
}
