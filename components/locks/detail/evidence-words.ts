import type { Evidence } from "@/lib/contract";

/** Labels of what is unusual about a lock. */
export const EVIDENCE_WORDS: Readonly<Record<Evidence["kind"], string>> = {
  connection_closed: "connection closed",
  no_progress: "no progress",
  held_long: "long hold",
  never_renewed: "never renewed",
  stopped_renewing: "renewals stopped",
  no_expiry: "no TTL",
  minority: "keys on too few nodes",
  uneven_expiry: "uneven TTLs",
  above_max_ttl: "TTL above maximum",
  long_expiry: "unusually long TTL",
  queue_stalled: "queue stalled",
  holder_disconnected: "holder disconnected",
  holder_unresponsive: "holder unresponsive",
  deadlock: "possible deadlock",
  token_returned: "removed token is back",
  clients_refused: "clients refused",
  accessed: "accessed by another client",
  renewed_long: "renewed for minutes",
  no_leader: "no leader",
  crash_loop: "crash loop",
  expiring: "expires unreleased",
  lost: "earlier hold lost",
  two_holders: "second holder",
  different_masters: "different lists of masters",
};

/** These kinds of evidence and of issue are about a series of holds, so they also apply while the lock is free. */
export function isAboutSeries({ kind }: { readonly kind: string }): boolean {
  return kind === "expiring" || kind === "crash_loop" || kind === "different_masters";
}
