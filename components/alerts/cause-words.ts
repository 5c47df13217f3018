import type { AlertCause } from "@/lib/api/contract";

export const CAUSE_WORDS: Readonly<Record<AlertCause, string>> = {
  no_quorum: "no quorum",
  one_failure_away: "one failure away from no quorum",
  two_holders: "two holders",
  stuck: "stuck locks",
  no_expiry: "locks that never expire",
  quarantined: "quarantined nodes",
};
