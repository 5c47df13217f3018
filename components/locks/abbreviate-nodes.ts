/** Up to two characters that tell each node from the others, or else its position. */
export function abbreviateNodes(nodes: readonly string[]): readonly string[] {
  if (nodes.every((node) => node.length <= 2)) return nodes;
  const parts = nodes.map((node) => node.match(/\p{L}+|\d+/gu)?.map(shorten) ?? []);
  const candidates = (parts[0] ?? []).map((_, place) => parts.map((each) => each[place] ?? ""));
  const distinct = candidates.find((labels) => !labels.includes("") && new Set(labels).size === nodes.length);
  return distinct ?? nodes.map((_, index) => `${index + 1}`);
}

/** Words differ at the start, and numbers such as ports at the end. */
function shorten(part: string): string {
  return /^\d/.test(part) ? part.slice(-2) : part.slice(0, 2);
}
