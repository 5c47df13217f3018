import type { AlertCause } from "../../schemas/issues/alerts";

export const CAUSE_WORDS: Readonly<Record<AlertCause, string>> = {
  no_quorum: "Outage",
  one_failure_away: "One failure from an outage",
  two_holders: "Overlap of two holders",
  stuck: "Stuck lock",
  no_expiry: "No TTL",
  quarantined: "Quarantined node",
};
