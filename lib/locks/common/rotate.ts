/** Splits the items into batches of `size` and returns the batch for this turn, wrapping around after the last. */
export function rotate<Item>(items: readonly Item[], turn: number, size: number): readonly Item[] {
  const start = (turn % Math.max(1, Math.ceil(items.length / size))) * size;
  return items.slice(start, start + size);
}
