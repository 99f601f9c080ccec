import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Address } from "../model/address.ts";
import { visible } from "../model/change.ts";
import { type Known, type Suggestion, suggest } from "../model/suggest.ts";
import { useShared } from "./context.ts";

const restMs = 200; // after the last key, the page follows

/** "/" leads here from anywhere but another field. */
function useSlash(focus: () => void): void {
  useEffect(() => {
    const listen = (event: KeyboardEvent): void => {
      const typing = (event.target as Element).closest("input:not([type=range], [type=checkbox]), select, dialog");
      if (event.key !== "/" || typing || event.ctrlKey || event.metaKey) return;
      event.preventDefault();
      focus();
    };
    document.addEventListener("keydown", listen);
    return () => document.removeEventListener("keydown", listen);
  });
}

/** The text of the field. The page follows it when the typing rests, or at once with `follow`. */
function useFilterText() {
  const { address, go } = useShared();
  const [typed, setTyped] = useState<string>(); // what the page does not follow yet
  // Not left to useEffect, whose cleanup runs after the next paint, when the timer may have fired.
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined);
  const forget = useCallback((): void => {
    clearTimeout(timer.current);
    setTyped(undefined);
  }, []);
  // biome-ignore lint/correctness/useExhaustiveDependencies: a filter that is set elsewhere, as by Back, ends the typing
  useLayoutEffect(() => forget, [forget, address.filter]);
  const follow = (to: Partial<Address>): void => {
    forget();
    go(to);
  };
  const type = (filter: string): void => {
    clearTimeout(timer.current);
    timer.current = setTimeout(() => follow({ filter }), restMs);
    setTyped(filter);
  };
  return { text: typed ?? address.filter, type, follow };
}

export function Search({ known }: { known: Known }) {
  const { text, type, follow } = useFilterText();
  const input = useRef<HTMLInputElement>(null);
  const [open, setOpen] = useState(false);
  const [active, setActive] = useState(-1);
  const suggestions = useMemo(() => (open ? suggest(text, known) : []), [open, text, known]);
  useSlash(() => {
    input.current?.focus();
    input.current?.select();
    setOpen(true);
  });
  const take = (s: Pick<Suggestion, "text" | "object">): void => {
    follow({ filter: s.text, ...(s.object && { selected: s.object }) });
    setActive(-1);
    setOpen(s.text.endsWith(":"));
  };
  const press = (event: KeyboardEvent): void => {
    const keys: Record<string, () => void> = {
      ArrowDown: () => (open ? setActive(Math.min(active + 1, suggestions.length - 1)) : setOpen(true)),
      ArrowUp: () => setActive(Math.max(active - 1, -1)),
      Enter: () => take(suggestions[active] ?? { text }),
      Escape: () => {
        take({ text: "" });
        input.current?.blur();
      },
    };
    if (!keys[event.key] || event.isComposing) return;
    event.preventDefault();
    keys[event.key]?.();
  };
  return (
    <search class="search">
      <input
        ref={input}
        type="search"
        // biome-ignore lint/a11y/noRedundantRoles: it has no list; the types ask for one beside this role
        role="combobox"
        list={undefined}
        aria-label="Filter"
        aria-keyshortcuts="/"
        aria-expanded={suggestions.length > 0}
        aria-controls="suggestions"
        aria-activedescendant={active < 0 ? undefined : `suggestion-${active}`}
        placeholder="Filter: a name, ns:, kind:, user:"
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        value={text}
        onInput={(event) => {
          type(event.currentTarget.value);
          setActive(-1);
          setOpen(true);
        }}
        onClick={() => setOpen(true)}
        onBlur={() => setOpen(false)}
        onKeyDown={press}
      />
      {!text && <kbd>/</kbd>}
      <div id="suggestions" role="listbox" aria-label="Suggestions" hidden={!suggestions.length}>
        {suggestions.map((s, i) => (
          <div
            key={`${s.label}/${s.hint}`}
            id={`suggestion-${i}`}
            role="option"
            tabIndex={-1}
            aria-selected={i === active}
            onMouseDown={(event) => {
              event.preventDefault(); // the field keeps the focus
              take(s);
            }}
          >
            {visible(s.label)} <span class="quiet">{s.hint}</span>
          </div>
        ))}
      </div>
    </search>
  );
}
