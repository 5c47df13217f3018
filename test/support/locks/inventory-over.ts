import { systemClock } from "@/lib/engine/redis";
import { Inventory, type InventoryOptions } from "@/lib/locks";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";

/** A mirror of every key on these masters, without a console around it. Not started yet. */
export function inventoryOver(
  masters: InventoryOptions["masters"],
  more: Partial<Omit<InventoryOptions, "masters">> = {},
): Inventory {
  return new Inventory({
    masters,
    clock: systemClock,
    wallClock: Date.now,
    patterns: ["*"],
    layouts: KNOWN_LAYOUTS,
    listsEverything: true,
    ownedByConsole: () => null,
    maxTtlMs: null,
    incidents: null,
    ...more,
  });
}
