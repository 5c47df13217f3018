// What the operator should know before a removal. Nothing here refuses one.

import {
  describeClient,
  type HolderClient,
  type HolderConnection,
  type LockDetail,
  type ServerFinding,
} from "@/lib/contract";
import { workEnded, workStopped } from "@/lib/locks";
import type { ActionContext } from "../context";
import type { ActiveHolder } from "./active-holder";
import type { Warning } from "./answer";
import { needsOptIn } from "./check-status";
import { formatExpiry } from "./hold-id";
import { findMayBeData, MAY_BE_COUNTER, type MayBeData, needsDataCheck } from "./may-be-data";
import type { Target } from "./read-target";
import type { RemovalRequest } from "./request";
import type { VerifiedTarget } from "./verify-target";

const MAY_BE_VERSION =
  "Only its behavior suggests that this key is a lock. A cache's version key can be written and deleted in the same way.";
const MAY_DEDUPLICATE =
  "Only a trace suggests that this key is a lock. An idempotency key refuses a retry in the same way, and deleting it lets the duplicate run.";

const UNCHECKED_RELEASE: Warning = {
  kind: "unchecked_release",
  text: "Depending on its version and settings, this library may not compare the token when it extends or releases a lock. The old job could then overwrite or delete its successor's lock.",
};

const CHECK_QUEUE = "Check that the job is no longer queued, delayed, retrying or running.";

const CONNECTION_WARNINGS: Readonly<Record<"open" | "unknown", Warning>> = {
  open: {
    kind: "connection_open",
    text: "The holder is still connected, and may be working. If it makes no progress, stop its process first.",
  },
  unknown: {
    kind: "connection_unknown",
    text: "The state of the holder's connection is unknown: treat it as connected.",
  },
};

const ONLY_PRIMARY = "This action does not change that server.";
const EFFECTS_ON_REMOVALS: Readonly<Partial<Record<ServerFinding["kind"], string>>> = {
  two_primaries: ONLY_PRIMARY,
  writable_replica: ONLY_PRIMARY,
  no_replica: "A failover now could bring the lock back.",
};

/** Fields of the response, described in `removalAnswerFields`. */
export interface Cautions {
  readonly warnings: Warning[];
  readonly serverFindings: ServerFinding[] | undefined;
  readonly check: string | null;
  readonly expiry?: string;
  readonly holdId?: string;
  readonly activeHolder?: ActiveHolder;
  readonly mayBeData?: MayBeData;
  readonly family?: string;
  readonly connection?: HolderConnection;
  readonly mayBeConnected?: true;
}

export function describeCautions(context: ActionContext, request: RemovalRequest, target: VerifiedTarget): Cautions {
  const { fingerprint, client, identity, detail, expiresAt, holdId, activeHolder } = target;
  const caution = findDataWarning(target);
  const warnings: Warning[] = caution === null ? [] : [{ kind: "may_not_be_lock", text: caution }];
  if (identity?.recognition.ignoresToken) warnings.push(UNCHECKED_RELEASE);
  const connection = (detail.holder?.fingerprint === fingerprint && detail.holder.connection) || undefined;
  // The process that took a unique lock has only queued the job.
  if (connection && connection.status !== "closed" && detail.purpose !== "unique")
    warnings.push(CONNECTION_WARNINGS[connection.status]);
  return {
    warnings,
    serverFindings: selectServerFindings(detail.servers),
    check: detail.advice.check ?? chooseCheck(client, connection, detail),
    expiry: request.dryRun ? formatExpiry(expiresAt) : undefined,
    holdId,
    activeHolder,
    mayBeData: request.dryRun && needsDataCheck(request, target) ? findMayBeData(target) : undefined,
    family: request.dryRun ? detail.family : undefined,
    connection,
    mayBeConnected: needsOptIn(context, client, connection && detail.holderState) || undefined,
  };
}

/** The findings about servers that a removal does not reach: it changes only the primary. */
function selectServerFindings(servers: LockDetail["servers"]): ServerFinding[] | undefined {
  const findings = (servers?.findings ?? []).flatMap((finding) => {
    const effect = EFFECTS_ON_REMOVALS[finding.kind];
    return effect === undefined ? [] : { ...finding, effect };
  });
  return findings.length === 0 ? undefined : findings;
}

/** `findDoubt`, or else the warning for a key that only weak evidence has confirmed as a lock. */
export function findDataWarning(target: Target): string | null {
  const { confirmedBy, renewals } = target.detail;
  return (
    findDoubt(target) ??
    (confirmedBy === "cycles" ? MAY_BE_VERSION : null) ??
    (confirmedBy === "trace" && renewals === 0 ? MAY_DEDUPLICATE : null)
  );
}

/** Why the key may not be a lock; null if it is one. */
export function findDoubt({ isNumber, detail }: Target): string | null {
  return isNumber ? MAY_BE_COUNTER : (detail.dataWarning ?? null);
}

/** What to verify before any action whose advice names nothing. The console never knows that a holder has stopped. */
function chooseCheck(
  client: HolderClient | null | undefined,
  connection: HolderConnection | undefined,
  { purpose }: LockDetail,
): string {
  if (purpose === "unique") return CHECK_QUEUE;
  // Such a lock outlives the process that acquired it, which may be a console or a command.
  if (purpose === "expire") return workStopped("whoever uses this lock");
  if (client?.status === "disconnected") return workEnded(describeClient(client));
  if (connection?.status === "closed") return workEnded("the holder's process");
  return workStopped(client ? describeClient(client) : "the holder");
}
