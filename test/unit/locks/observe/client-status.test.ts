import { expect, test } from "vitest";
import type { ClientRecord } from "@/lib/engine/redis";
import { Client, type Presence } from "@/lib/locks/observe/clients/client";

const ABSENT: Presence = { node: "a", runId: "first", isSubscribed: false, wasAsked: false };
const ASKED: Presence = { ...ABSENT, isSubscribed: true, wasAsked: true };
const INFO = { id: "0123456789ab", name: "worker", host: "web-1", pid: 7, startedAt: 0, version: 1 };

function observe(nodes: Presence[], times: number[], record: Partial<ClientRecord> = {}): Client {
  const client = new Client(INFO, "", Date.now);
  client.records.set("a", { ...INFO, subscription: "subscribed", runId: "first", closedAt: null, ...record });
  client.noteReport(0);
  for (const time of times) client.noteSilence(nodes, time, time);
  return client;
}

test.each<[string, string, Presence[], number[]]>([
  ["a lasting absence", "disconnected", [ABSENT], [1000, 2000]],
  ["a quick reconnect", "responsive", [ABSENT], [1000, 1200]],
  ["absence after a failover", "unknown", [{ ...ABSENT, runId: "second" }], [1000, 2000]],
  ["absence while a node is down", "unknown", [ABSENT, { ...ABSENT, node: "b", isSubscribed: null }], [1000, 2000]],
  ["three unanswered requests", "unresponsive", [ASKED], [1000, 2000, 3000]],
  ["a stall of the console", "responsive", [ASKED], [1000, 60_000]],
  ["a console that receives no replies", "unknown", [{ ...ASKED, wasAsked: false }], [1000, 2000, 3000]],
])("%s leaves a client %s", (_, status, nodes, times) => {
  expect(observe(nodes, times).view.status).toBe(status);
});

test.each(["pending", "denied", "unavailable"] as const)("a %s subscription never counts as lost", (subscription) => {
  expect(observe([ABSENT], [1000, 2000], { subscription }).view.status).toBe("unknown");
});
