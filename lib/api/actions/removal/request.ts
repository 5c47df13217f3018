import type { LockStatusKind } from "@/lib/contract";

/** A force-expire or revoke of one lock, as the operator saw it. */
export interface RemovalRequest {
  readonly resource: string;
  readonly fingerprint: string;
  /** The expiry times from the preview, or "any" to ignore them. */
  readonly expiry?: string;
  /** From the preview. */
  readonly holdId?: string;
  /** The lock must still have one of these. */
  readonly statuses?: readonly LockStatusKind[];
  /** Refuses a hold that a dry run would mark with `mayBeConnected`. */
  readonly skipConnected?: boolean;
  /** Exempts a hold from `skipConnected` if its connection has closed. */
  readonly includeClosed?: boolean;
  readonly reason: string;
  /** Only report what would happen. */
  readonly dryRun: boolean;
}
