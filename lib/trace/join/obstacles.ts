// Finds whose keys refused a client's attempts.

import type { Join, JoinedClient } from "./join";
import type { JudgedRound } from "./outcomes";
import type { TimedKey } from "./timeline";

/** The keys of a failed attempt are left over once they have lasted this long without a further command. */
const LEFT_MS_MIN = 1000;

export interface Obstacle {
  /**
   * - holder: a key of a hold
   * - own: a key of the client's own earlier attempt
   * - attempt: a key of another client's failed attempt
   * - leftover: a key without a quorum that nobody was seen to write, or that its client left
   */
  readonly kind: "holder" | "own" | "attempt" | "leftover";
  readonly label: string;
  readonly nodes: Set<string>;
}

export function findObstacles(client: JoinedClient, attempts: readonly JudgedRound[], join: Join): Obstacle[] {
  const obstacles = new Map<string, Obstacle>();
  for (const { commands, token } of attempts)
    for (const { node, isDone, key, at } of commands.values()) {
      if (isDone || key === undefined) continue;
      const owner = join.owners.get(key.token);
      const isHeld = join.heldKeys.has(key);
      let found: Omit<Obstacle, "nodes"> = { kind: "leftover", label: "leftover keys" };
      if (key.token === token || (owner === client && !isHeld)) found = { kind: "own", label: "its own earlier keys" };
      else if (isHeld) found = { kind: "holder", label: owner?.label ?? "the holder" };
      else if (owner !== undefined && !(isLeft(key, join) && at - key.from > LEFT_MS_MIN))
        found = { kind: "attempt", label: `attempts of ${owner.label}` };
      obstacles.getOrInsertComputed(found.label, () => ({ ...found, nodes: new Set() })).nodes.add(node);
    }
  return [...obstacles.values()];
}

/** Whether a key outlasted its client's last command with its token. Some libraries keep keys while they retry. */
export function isLeft(key: TimedKey, { lastUses, heldKeys, until }: Join): boolean {
  const { at = key.from, gapMs = 0 } = lastUses.get(key.token) ?? {};
  return !key.isDeleted && !heldKeys.has(key) && Math.min(key.until, until) - at > Math.max(LEFT_MS_MIN, 2 * gapMs);
}
