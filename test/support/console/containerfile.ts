/** The instructions of the last stage of a container file: the words after each, by its name. Of several with one name, all words. */
export function instructionsIn(text: string): Readonly<Record<string, readonly string[]>> {
  const lines = text.split("\n").filter((line) => line !== "" && !line.startsWith("#"));
  const words: Record<string, string[]> = {};
  for (const line of lines.slice(lines.findLastIndex((each) => each.startsWith("FROM ")))) {
    const [name = "", ...rest] = line.split(" ");
    words[name] = [...(words[name] ?? []), ...rest];
  }
  return words;
}

/** The variables that the container file sets. */
export function environmentIn(instructions: ReturnType<typeof instructionsIn>): Record<string, string> {
  return Object.fromEntries((instructions.ENV ?? []).map((pair) => pair.split("=") as [string, string]));
}
