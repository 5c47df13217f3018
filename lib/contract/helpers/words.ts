/** "1 lock", "1,024 locks". */
export function countOf(count: number, noun: string): string {
  return `${count.toLocaleString("en-US")} ${count === 1 ? noun : `${noun.replace(/(?<=[^aeiou])y$/, "ie")}s`}`;
}

export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** British English has no comma before "and". */
const AND_LIST = new Intl.ListFormat("en-GB");

/** Such as "a, b and c". */
export function joinWithAnd(items: readonly string[]): string {
  return AND_LIST.format(items);
}

export function alignCells(lines: readonly (readonly string[])[], widths: readonly number[]): string[] {
  return lines.map((cells) =>
    cells
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join("  ")
      .trimEnd(),
  );
}
