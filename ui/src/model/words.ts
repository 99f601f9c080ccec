const numbers = new Intl.NumberFormat("en");

export function plural(n: number, one: string, many = `${one}s`): string {
  return `${numbers.format(n)} ${n === 1 ? one : many}`;
}

/** Builds a command for a person to run. Each value is quoted for a shell, so that a name can never run as code. */
export function shellCommand(parts: TemplateStringsArray, ...values: (string | number)[]): string {
  const quote = (word: string): string => (/^[\w./:@,-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
  return String.raw(parts, ...values.map(String).map(quote));
}
