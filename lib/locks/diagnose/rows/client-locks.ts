import { rotate } from "../../common/rotate";
import type { ListedLocks } from "../../observe/clients/listed-locks";
import type { LockRows } from "./lock-rows";
import { Rotation } from "./rotation";
import type { LockRow } from "./row";
import { joinRows } from "./row-groups";

/** How many locks of a group that seems unchanged a poll still compares with the clients' reports. */
const COMPARED_MAX = 200;

/**
 * Selects the rows that the client registry checks in each poll. The registry matches locks with the engine's clients,
 * which report what they hold and wait for. Rows are selected by group, so that a poll does not visit every lock.
 */
export function toListedLocks(rows: LockRows): ListedLocks {
  const unidentified = new Rotation(rows, 1);
  return {
    all: rows.all,
    find: (resource) => rows.find(resource),
    selectToCompare: (clients, hasNewClient, turn) =>
      joinRows(
        rows.groups.list().map((group) => {
          const { first } = group;
          // `hasActivity` means that a client reports holding the lock or waiting for it.
          const mayHaveNewClient = hasNewClient && isUnidentified(first);
          if (mayHaveNewClient || first.hasActivity || !first.hasSameClients(clients)) return group;
          return { rows: first.client === null ? [] : rotate(group.rows, turn, COMPARED_MAX) };
        }),
      ),
    takeUnidentified: (now, matches) => unidentified.take(now, () => rows.groups.select(isUnidentified), matches)[0],
  };
}

/** Whether the lock's token may name a client of the engine (`isTagged`), but that client is still unknown. */
function isUnidentified({ isTagged, client }: LockRow): boolean {
  return isTagged && client === null;
}
