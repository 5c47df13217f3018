import { mutate } from "swr";
import type { AlertList } from "@/lib/contract";
import { keys } from "../requests/keys";
import { call, type Sent } from "../requests/request";
import { useTopic } from "../stream/stream-query";
import { type Loadable, useData } from "./use-data";

/** Problems of which people are told, silences, and the last messages. */
export function useAlerts(): Loadable<AlertList> {
  return useData(keys.alerts, () => call("GET /alerts", {}), useTopic("alerts"));
}

/** A silence without a scope covers all alerts. */
type NewSilence = Omit<Sent<"POST /alerts/mutes">["body"], "until">;

/** @throws ApiError */
export async function silenceAlerts(durationMs: number, silence: NewSilence): Promise<void> {
  // The browser's clock may be wrong.
  const until = (await call("GET /alerts", {})).readAt + durationMs;
  await put(call("POST /alerts/mutes", { body: { until: new Date(until).toISOString(), ...silence } }));
}

/** @throws ApiError */
export async function endSilence(id: string): Promise<void> {
  await put(call("DELETE /alerts/mutes/{mute}", { params: { mute: id } }));
}

/** Sends a test to one webhook. @returns why it was not accepted; null when it was @throws ApiError */
export async function sendTest(webhook: string): Promise<string | null> {
  const { failure } = await call("POST /alerts/test", { body: { webhook }, extraTimeoutMs: 10_000 });
  void mutate(keys.alerts);
  return failure;
}

async function put(answer: Promise<AlertList>): Promise<void> {
  await mutate(keys.alerts, answer, { revalidate: false });
}
