// What a holder is doing, as `findHolderState` finds it, and what follows from that.

import * as z from "zod";
import type { Purpose } from "../../logic/locks/purposes";

export const holderStateSchema = z
  .strictObject({
    connection: z
      .enum(["unknown", "connected", "unresponsive", "disconnected"])
      .describe("Whether the holder is connected, by its own report or by a trace and the server's client list."),
    renewal: z
      .enum(["unknown", "once", "ttl_reset", "renewing", "late", "stopped"])
      .describe(
        "Whether the holder renews the lock.\n" +
          "- `unknown`: no renewal was seen, or none is due\n" +
          "- `once`: one renewal, which may only have set the final expiry\n" +
          "- `ttl_reset`: the TTL was set repeatedly, possibly by refused clients or by new holds with the same value\n" +
          "- `renewing`: the next renewal is not yet overdue by the hold's own rhythm\n" +
          "- `late`: it is overdue, which also happens to healthy holders\n" +
          "- `stopped`: it is overdue by more than the library and the lock's purpose explain.",
      ),
  })
  .meta({ title: "HolderState" });
export type HolderState = z.infer<typeof holderStateSchema>;

/** Null without a holder. */
type State = HolderState | null | undefined;

export type HolderSummary = "disconnected" | "unresponsive" | "stopped_renewing" | "renewing" | "late" | "connected";

/** The most telling part of the state; null if it is unknown, or if no one process does the lock's work. */
export function summarizeHolder(state: State, purpose: Purpose): HolderSummary | null {
  if (!state || purpose === "unique" || purpose === "shared") return null;
  const { connection, renewal } = state;
  if (connection === "disconnected") return purpose === "expire" ? null : connection;
  if (connection === "unresponsive") return connection;
  if (renewal === "stopped") return "stopped_renewing";
  if (renewal === "renewing" || renewal === "late") return renewal;
  return connection === "connected" ? connection : null;
}

/** Whether another renewal may come, so that the lock need not expire when its TTL says. */
export function expectsRenewal(state: State): boolean {
  if (!state || state.connection === "disconnected" || state.connection === "unresponsive") return false;
  return state.renewal !== "unknown" && state.renewal !== "stopped";
}

/** Whether something shows that its process exists. Its absence proves nothing. */
export function hasSignOfRunning(state: State): boolean {
  if (state?.connection === "connected" || state?.connection === "unresponsive") return true;
  return expectsRenewal(state) && state?.renewal !== "once";
}

/** Pools and proxies also close the connections of running holders, so a disconnect counts only with stopped renewals. */
export function hasSignsOfExit(state: State): boolean {
  return state?.connection === "disconnected" && state.renewal === "stopped";
}
