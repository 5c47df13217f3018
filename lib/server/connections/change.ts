import { isDeepStrictEqual } from "node:util";
import { listDatabases } from "@/lib/config";
import type { ClusterConfig } from "../env";

type Settings = Pick<ClusterConfig, "nodes" | "keyPatterns" | "readOnly"> & {
  readonly identifyHolders?: boolean | undefined;
  readonly showValues?: boolean | undefined;
};

interface Change {
  readonly isUnchanged: boolean;
  /** The console's locks are valid only on the quorum that granted them, and need writes. */
  readonly keepsLocks: boolean;
  /** Why its alerts resolve; null if they continue. */
  readonly alertsEndReason: string | null;
}

/** What an edit does to a running cluster. `next` is null for a removal. */
export function assessChange(old: Settings, next: Settings | null): Change {
  if (next === null)
    return {
      isUnchanged: false,
      keepsLocks: false,
      alertsEndReason: "The connection was removed. The problem may still exist.",
    };
  const [before, after] = [listDatabases(old.nodes ?? []), listDatabases(next.nodes ?? [])];
  const isMoved = !before.some((database) => after.includes(database));
  return {
    isUnchanged: (["nodes", "keyPatterns", "readOnly", "identifyHolders", "showValues"] as const).every((name) =>
      isDeepStrictEqual(old[name], next[name]),
    ),
    keepsLocks: !next.readOnly && isDeepStrictEqual(before, after),
    alertsEndReason: isMoved ? "The connection's addresses were changed. The problem may still exist." : null,
  };
}
