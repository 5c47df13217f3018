import { rotate } from "../../common/rotate";
import type { ListedLocks } from "../../observe/clients/listed-locks";
import type { LockRows } from "./lock-rows";
import { Rotation } from "./rotation";
import type { LockRow } from "./row";
import { joinRows } from "./row-groups";

/** How many locks of a group that seems unchanged a poll still compares with the clients' reports. */
const COMPARED_MAX = 200;

/** Selects rows for the client registry by their groups, so that a poll does not visit every lock. */
export function toListedLocks(rows: LockRows): ListedLocks {
  const unidentified = new Rotation(rows, 1);
  return {
    all: rows.all,
    find: (resource) => rows.find(resource),
    selectToCompare: (clients, { hasNewClient, hasNewOwner }, turn) =>
      joinRows(
        rows.groups.list().map((group) => {
          const { first } = group;
          const mayHaveNewClient = hasNewOwner || (hasNewClient && isUnidentified(first));
          if (mayHaveNewClient || first.hasActivity || !first.hasSameClients(clients)) return group;
          return { rows: first.client === null ? [] : rotate(group.rows, turn, COMPARED_MAX) };
        }),
      ),
    takeUnidentified: (now, matches) => unidentified.take(now, () => rows.groups.select(isUnidentified), matches)[0],
  };
}

function isUnidentified({ isTagged, client }: LockRow): boolean {
  return isTagged && client === null;
}
