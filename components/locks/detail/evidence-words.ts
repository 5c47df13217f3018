import type { Evidence } from "@/lib/api/contract";

/** Labels of what is unusual about a lock. */
export const EVIDENCE_WORDS: Readonly<Record<Evidence["kind"], string>> = {
  held_long: "held far longer than usual",
  never_renewed: "never renewed",
  stopped_renewing: "no longer renewed",
  no_expiry: "no expiry",
  minority: "on a minority",
  uneven_expiry: "uneven expiry",
  above_max_ttl: "longer than allowed",
  long_expiry: "unusually long TTL",
  queue_stalled: "queue not moving",
  holder_disconnected: "holder disconnected",
  holder_unresponsive: "holder unresponsive",
  deadlock: "possible deadlock",
};
