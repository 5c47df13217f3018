import * as z from "zod";
import { fingerprintOf } from "@/lib/engine/redis";
import type { Master } from "@/lib/masters";

/** What a preview saw. The ID carries all of it, so any console or command can check it. */
export interface PreviewedHold {
  readonly fingerprint: string;
  /** See `nameClock`. */
  readonly clock: string;
  /** Unix time in milliseconds on that node's clock, since the clocks of two consoles may differ. */
  readonly at: number;
  /** See `expirySchema`; undefined for a value that is never reused. */
  readonly expiry: string | undefined;
}

export const holdIdSchema = z
  .string()
  .max(600)
  .regex(/^[0-9a-f]{8}-[0-9a-f]{8}-\d{1,16}(-(never|\d{1,16}))*$/, "the holdId that a dry run returned")
  .optional();

export function nameClock({ id }: Master): string {
  return fingerprintOf(id);
}

export function formatHoldId({ fingerprint, clock, at, expiry }: PreviewedHold): string {
  return [fingerprint, clock, at, ...(expiry?.split(",") ?? [])].join("-");
}

export function parseHoldId(holdId: string): PreviewedHold {
  const [fingerprint = "", clock = "", at, ...times] = holdId.split("-");
  return { fingerprint, clock, at: Number(at), expiry: times.join(",") || undefined };
}
