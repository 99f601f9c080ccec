// The end of a container's log.
import { visible } from "./change.ts";

export const mostLines = 5000;
const longestLine = 16_384;

/** The last line is not complete yet, and may be empty. */
export function addText(lines: string[], text: string): string[] {
  const added = `${lines.at(-1) ?? ""}${text}`.split("\n").map((line) => line.slice(0, longestLine));
  return [...lines.slice(0, -1), ...added].slice(-mostLines - 1);
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: it is what begins a colour
const colours = /\x1b\[[0-9;]*[mK]|\r$/g;

export function showLines(lines: string[], part: string): string {
  const lower = part.toLowerCase();
  const plain = lines.map((line) => line.replace(colours, ""));
  return visible(plain.filter((line) => line.toLowerCase().includes(lower)).join("\n"));
}
