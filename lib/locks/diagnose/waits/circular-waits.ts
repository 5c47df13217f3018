/**
 * Finds the strongly connected components of a directed graph with Kosaraju's algorithm, without recursion.
 *
 * @returns the members of each vertex's component, as one shared array. An edge is on a cycle if both ends have the same array.
 */
export function findComponents(
  edges: readonly { readonly from: string; readonly to: string }[],
): ReadonlyMap<string, readonly string[]> {
  const unvisited = new Map<string, string[]>();
  const incoming = new Map<string, string[]>();
  for (const { from, to } of edges) {
    unvisited.getOrInsert(from, []).push(to);
    incoming.getOrInsert(to, []).push(from);
  }
  const seen = new Set<string>();
  const finished: string[] = [];
  for (const start of unvisited.keys()) {
    const path = seen.has(start) ? [] : [start];
    for (let top = path.at(-1); top !== undefined; top = path.at(-1)) {
      seen.add(top);
      const next = unvisited.get(top)?.pop();
      if (next === undefined) finished.push(...path.splice(-1));
      else if (!seen.has(next)) path.push(next);
    }
  }
  const components = new Map<string, string[]>();
  for (const start of finished.reverse()) {
    if (components.has(start)) continue;
    const members = [start];
    components.set(start, members);
    for (const member of members) {
      for (const previous of incoming.get(member) ?? []) {
        if (components.has(previous)) continue;
        components.set(previous, members);
        members.push(previous);
      }
    }
  }
  return components;
}
