import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { useShared } from "./context.ts";

interface Props {
  title: string;
  namespaces: string[];
  close: () => void;
  children: ComponentChildren;
}

/** A dialog that changes the cluster. It always says where, and as whom. */
export function Dialog({ title, namespaces, close, children }: Props) {
  const { cluster, user } = useShared().identity;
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
      {children}
    </dialog>
  );
}
