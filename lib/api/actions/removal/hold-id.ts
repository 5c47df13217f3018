import * as z from "zod";
import { fingerprintOf } from "@/lib/engine/redis";
import type { Master } from "@/lib/masters";
import { NO_TTL } from "./hold-decision";

/** What a preview saw. The ID carries all of it, so any console or command can check it. */
export interface PreviewedHold {
  readonly fingerprint: string;
  /** See `nameClock`. */
  readonly clock: string;
  /** Unix time in milliseconds on that node's clock, since the clocks of two consoles may differ. */
  readonly at: number;
  /** The key's expiry times on the nodes; undefined if they were not read. */
  readonly expiry: readonly number[] | undefined;
  /** The preview relied on a watch of the key. */
  readonly isWatched: boolean;
}

const WATCHED = "w";

export const holdIdSchema = z
  .string()
  .max(600)
  .regex(/^[0-9a-f]{8}-[0-9a-f]{8}-\d{1,16}(-(never|\d{1,16}))*(-w)?$/, "the holdId that a dry run returned")
  .optional()
  .describe(
    "The `holdId` of a dry run. Always send it: without it, the action can remove a later hold " +
      "with the same value. If the previewed hold may have ended, the error is `lock_changed`.",
  );

export function nameClock({ id }: Master): string {
  return fingerprintOf(id);
}

export function formatHoldId({ fingerprint, clock, at, expiry = [], isWatched }: PreviewedHold): string {
  return [fingerprint, clock, at, ...expiry.map(formatTime), ...(isWatched ? [WATCHED] : [])].join("-");
}

export function parseHoldId(holdId: string): PreviewedHold {
  const [fingerprint = "", clock = "", at, ...rest] = holdId.split("-");
  const times = rest.filter((part) => part !== WATCHED).map(parseTime);
  const expiry = times.length === 0 ? undefined : times;
  return { fingerprint, clock, at: Number(at), expiry, isWatched: rest.includes(WATCHED) };
}

/** The `expiry` of a dry run's answer. */
export function formatExpiry(times: readonly number[] | undefined): string | undefined {
  return times?.map(formatTime).join(",");
}

/** The `expiry` of a request. */
export function parseExpiry(expiry: string | undefined): readonly number[] | "any" | undefined {
  return expiry === "any" ? expiry : expiry?.split(",").map(parseTime);
}

function formatTime(time: number): string {
  return time === NO_TTL ? "never" : String(time);
}

function parseTime(text: string): number {
  return text === "never" ? NO_TTL : Number(text);
}
