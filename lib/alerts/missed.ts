import { randomUUID } from "node:crypto";
import { countOf } from "@/lib/contract";
import type { Message } from "./state";

const TITLES_MAX = 10;

/**
 * Adds an alert that ended before a webhook could be told of it to that webhook's pending summary.
 *
 * The summary gets a new ID, since the old one may be on its way.
 *
 * @param untold the alert's first message and its updates
 */
export function withMissed(messages: readonly Message[], untold: readonly Message[], now: number): Message[] {
  const [alert] = untold;
  if (alert === undefined) return [...messages];
  const { webhook, cause, since } = alert;
  const pending = messages.find((each) => each.event === "missed" && each.webhook === webhook && each.nextAt !== null);
  const count = (pending?.missed?.count ?? 0) + 1;
  const titles = [...new Set([...(pending?.missed?.titles ?? []), ...untold.map(({ title }) => title)])].slice(
    0,
    TITLES_MAX,
  );
  const summary: Message = {
    id: randomUUID(),
    alertId: "missed",
    event: "missed",
    webhook,
    // An overlap may have done harm, so it decides how the summary is routed.
    cause: cause === "two_holders" ? cause : (pending?.cause ?? cause),
    title: `${countOf(count, "alert")} ended before ${count === 1 ? "it" : "they"} could be delivered`,
    text: `${titles.join("; ")}${count > titles.length ? "; and others" : ""}.`,
    nextStep: "See History for what happened.",
    page: "/history",
    missed: { count, titles },
    since: Math.min(since, pending?.since ?? since),
    at: now,
    tries: 0,
    nextAt: pending?.nextAt ?? now,
    failure: null,
  };
  return [...messages.filter((each) => each !== pending), summary];
}
