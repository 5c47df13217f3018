// Tells the scheduler which requests come first while the console is short of CPU, and which wait.

import type { IncomingMessage, ServerResponse } from "node:http";
import { setBounded } from "@/lib/contract";
import { getConsoleHandle } from "./console-handle";

/** The page of one lock, a reading of it, or an action on it. */
const ONE_LOCK = /^(\/api\/v1)?\/locks\/(?!bulk\/)[^/]+(\/(force-expire|revoke|release|request-release|extend))?$/;
/** A lock that is read again within this time is being polled, not opened. */
const POLL_MS = 15_000;
const PATHS_MAX = 1000;

/**
 * - urgent: other work waits for it
 * - background: it waits for urgent requests, and takes turns with the reading of changes
 * - ordinary: neither, as for probes, pages, logins and bulk actions
 */
type RequestKind = "urgent" | "background" | "ordinary";

/** When each lock was last read, by path. */
const readAt = new Map<string, number>();

/** @param url without the path of a proxy @param now monotonic milliseconds */
export function classifyRequest(method: string, url: string, now: number): RequestKind {
  const [path = ""] = url.split("?", 1);
  if (method === "POST") return ONE_LOCK.test(path) || path === "/api/v1/locks" ? "urgent" : "ordinary";
  if (method !== "GET") return "ordinary";
  if (!path.startsWith("/api/")) return ONE_LOCK.test(path) ? "urgent" : "ordinary";
  if (!ONE_LOCK.test(path)) return "background";
  // A path can be very long, and its end tells most locks apart.
  const key = path.slice(-200);
  const isPolled = now - (readAt.get(key) ?? Number.NEGATIVE_INFINITY) < POLL_MS;
  setBounded(readAt, key, now, PATHS_MAX);
  return isPolled ? "background" : "urgent";
}

/** Resolves when the request may be handled. */
export async function admitRequest(
  { method = "" }: IncomingMessage,
  response: ServerResponse,
  url: string,
): Promise<void> {
  const scheduler = getConsoleHandle()?.scheduler;
  const kind = classifyRequest(method, url, performance.now());
  if (scheduler === undefined || kind === "ordinary") return;
  if (kind === "urgent") response.once("close", scheduler.beginUrgent());
  else await scheduler.waitForTurn("background", url.split("?", 1)[0]);
}

/** Call it for each new connection. The next one may carry an urgent request, so the following turn of the event loop is left free to accept it. */
export function acceptNextConnection(): void {
  const end = getConsoleHandle()?.scheduler?.beginUrgent();
  if (end !== undefined) setImmediate(() => setImmediate(end));
}
