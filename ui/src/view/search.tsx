import { useEffect, useMemo, useRef, useState } from "preact/hooks";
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

export function Search({ known }: { known: Known }) {
  const { address, go } = useShared();
  const input = useRef<HTMLInputElement>(null);
  const [typed, setTyped] = useState<string>(); // what the page does not follow yet
  const [open, setOpen] = useState(false);
  const [active, setActive] = useState(-1);
  const text = typed ?? address.filter;
  const suggestions = useMemo(() => (open ? suggest(text, known) : []), [open, text, known]);
  useSlash(() => {
    input.current?.focus();
    input.current?.select();
    setOpen(true);
  });
  useEffect(() => {
    if (typed === undefined) return;
    const timer = setTimeout(() => {
      go({ filter: typed });
      setTyped((newer) => (newer === typed ? undefined : newer));
    }, restMs);
    return () => clearTimeout(timer);
  }, [typed, go]);
  const take = (s: Pick<Suggestion, "text" | "object">): void => {
    go({ filter: s.text, ...(s.object && { selected: s.object }) });
    setTyped(undefined);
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
          setTyped(event.currentTarget.value);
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
