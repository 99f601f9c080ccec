interface Props<T> {
  name: string; // for screen readers
  options: [value: T, label: string][];
  value: T;
  choose: (value: T) => void;
}

/** Buttons side by side, of which one is pressed. */
export function Choice<T>({ name, options, value, choose }: Props<T>) {
  return (
    <fieldset class="choice">
      <legend class="spoken">{name}</legend>
      {options.map(([option, label]) => (
        <button type="button" key={label} aria-pressed={option === value} onClick={() => choose(option)}>
          {label}
        </button>
      ))}
    </fieldset>
  );
}
