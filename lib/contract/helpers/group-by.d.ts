interface MapConstructor {
  /** A group has at least one item, which TypeScript's own declaration does not say. */
  groupBy<Key, Item>(items: Iterable<Item>, keyOf: (item: Item, index: number) => Key): Map<Key, [Item, ...Item[]]>;
}
