import { findLossTime, RECENT_LOSS_MS } from "@/lib/engine/core";
import type { MasterStatus } from "@/lib/engine/redis";
import type { LockStore } from "../diagnose/lock-store";
import { findLostHold } from "../holds/validity/validity";
import type { ViewContext } from "../observe/context";
import { earliestEnd, type NodeKeyState } from "../observe/mirror/key-state";
import type { Topology } from "../observe/topology";

/**
 * The engine clients' locks that a second client could acquire after a bootstrap: those that are lost, and those that
 * lack their key on a node that the restart guard distrusts.
 */
export function listUnprotectedLocks(store: LockStore, { statuses }: Topology, context: ViewContext): string[] {
  const { rows, holds } = store;
  const hasMarkers = statuses.values().some(({ marker }) => marker !== undefined);
  const distrusted = new Set([...statuses].flatMap(([node, status]) => (isDistrusted(status, hasMarkers) ? node : [])));
  const unprotected = new Set(holds.reclaims.list());
  for (const { resource, states } of rows.all.values())
    if (lacksKey(states, distrusted, context.now)) unprotected.add(resource);
  for (const { hold } of holds.table.listAll()) {
    const { resource, end, client } = hold.record;
    if (
      end === "lost" &&
      client !== null &&
      findLostHold(holds.listRelevant(resource), context)?.record === hold.record
    )
      unprotected.add(resource);
  }
  return [...unprotected].sort();
}

/** @param hasMarkers other nodes have one, so a missing marker is a loss that no engine client has noticed yet */
function isDistrusted({ condition, marker }: MasterStatus, hasMarkers: boolean): boolean {
  if (condition === "quarantined" || condition === "config_mismatch") return true;
  // A bootstrap does not reach it.
  if (condition === "unreachable") return false;
  return marker === undefined ? hasMarkers : findLossTime(marker) + RECENT_LOSS_MS > performance.now();
}

function lacksKey(states: readonly NodeKeyState[], distrusted: ReadonlySet<string>, now: number): boolean {
  return states.some(
    ({ key: own }) =>
      own?.clientTag &&
      earliestEnd(own) > now &&
      // Until a node that has returned is scanned, it is silent and shows the key that it had before its loss.
      states.some(
        ({ node, key, silent }) => distrusted.has(node) && (silent !== null || key?.fingerprint !== own.fingerprint),
      ),
  );
}
