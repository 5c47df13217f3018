import type { AuditEntry, LockStatusKind } from "@/lib/contract";

/** A force-expire or revoke of one lock, as the operator saw it. */
export interface RemovalRequest {
  readonly resource: string;
  readonly fingerprint: string;
  /** The expiry times from the preview, or "any" to accept an active holder. */
  readonly expiry?: string;
  /** From the preview. */
  readonly holdId?: string;
  /** The IDs of the nodes to change; all if it is left out. */
  readonly nodes?: readonly string[] | undefined;
  /** Deletes only the keys that an earlier force-expire missed. */
  readonly oldKeysOnly?: boolean | undefined;
  /** Entries of the audit log, which the console may not know yet. */
  readonly forceExpires?: readonly AuditEntry[] | undefined;
  /** The lock must still have one of these. */
  readonly statuses?: readonly LockStatusKind[];
  /** Refuses a hold that a dry run would mark with `mayBeConnected`. */
  readonly skipConnected?: boolean;
  /** Exempts a hold from `skipConnected` if its connection has closed. */
  readonly includeClosed?: boolean;
  /** Accepts a number that only a rule calls a lock. Only a force-expire of one lock does. */
  readonly allowsNumber?: boolean;
  /** Deletes a reentrant lock without waiting for its lowest count. */
  readonly atOnce?: boolean | undefined;
  /** The operator's word that a key which may be data is a lock. */
  readonly isLock?: boolean | undefined;
  readonly isRevoke?: boolean;
  /** When it began to wait for the earlier removals of its lock, in monotonic milliseconds. */
  readonly receivedAt?: number;
  readonly reason: string;
  /** Only report what would happen. */
  readonly dryRun: boolean;
}
