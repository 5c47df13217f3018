import type { LockState } from "@/lib/contract";
import { type ReadingSpec, lockView as viewOf } from "../../../support/fakes/view-fixtures";

const NOTHING = {
  ...{ readAt: 0, layout: null, holder: null, votes: 0, noExpiry: false, firstSeenAt: null },
  ...{ heldForAtLeastMs: null, freeFromMs: null, fullMs: null },
};

/** A lock as the API answers it. @param remaining per node a, b, …: infinite = no expiry, null = free */
export function lockView(
  resource: string,
  { remaining = [1000], ...more }: Partial<LockState> & { readonly remaining?: readonly (number | null)[] } = {},
): LockState {
  const fingerprint = more.holder?.fingerprint ?? "00000000";
  const specs = remaining.map(
    (ms): ReadingSpec => (ms === null ? "-" : [fingerprint, Number.isFinite(ms) ? ms : null]),
  );
  return viewOf("held", specs, { resource, ...NOTHING, ...more });
}
