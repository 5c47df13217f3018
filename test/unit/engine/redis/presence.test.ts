import { randomUUID } from "node:crypto";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { type Activity, asFingerprint, type LockNode } from "@/lib/engine/core";
import { type ClientReport, parseReply } from "@/lib/engine/redis";
import type { IdentityHost } from "@/lib/engine/redis/identity/host";
import { Presences } from "@/lib/engine/redis/identity/presence";
import { ProcessClient } from "@/lib/engine/redis/identity/process-client";
import * as timers from "@/lib/engine/redis/timers";

afterEach(() => vi.restoreAllMocks());

function setUp() {
  let now = 0;
  let tick = (): void => {};
  vi.spyOn(timers.performance, "now").mockImplementation(() => now);
  vi.spyOn(timers, "setInterval").mockImplementation((callback) => {
    tick = callback as () => void;
    return timers.setTimeout(() => {}, 0);
  });
  // A server that never confirms the record, so that nothing subscribes.
  const send = vi.fn<IdentityHost["send"]>(() => new Promise(() => {}));
  const presences = new Presences({ database: 0, keyPrefix: "", server: () => "a", send } as unknown as IdentityHost);
  onTestFinished(() => void presences.close());
  const client = ProcessClient.named(randomUUID());
  return {
    client,
    presences,
    send,
    release: (name: string): void =>
      presences.recordLateRelease(client, {
        resources: [name],
        label: null,
        intent: null,
        fingerprint: asFingerprint("0123abcd"),
        heldMs: 5,
      }),
    list: (server = "a", resource?: string) => {
      const reply = client.handle({ kind: "report", id: randomUUID(), resource }, server);
      return (parseReply(JSON.stringify(reply)) as ClientReport).lateReleases;
    },
    passMinutes: (minutes: number): void => {
      for (let passed = 0; passed < minutes && client.presences.size > 0; passed += 1) {
        now += 60_000;
        tick();
      }
    },
  };
}

test("late releases are listed for 90 seconds, to their own server", () => {
  const { release, list, passMinutes } = setUp();
  release("first");
  passMinutes(1);
  release("second");
  expect(list().map(({ releasedMsAgo }) => releasedMsAgo)).toEqual([60_000, 0]);
  expect(list("a", "second")).toMatchObject([{ resources: ["second"] }]);
  expect(list("b")).toEqual([]);
  passMinutes(1);
  expect(list()).toMatchObject([{ resources: ["second"] }]);
});

test.each([1, 5000])("the newest late releases are kept, with names of %i characters", (length) => {
  const { release, list } = setUp();
  const names = Array.from({ length: 1000 }, (_, index) => `${"é".repeat(length)}${index}`);
  for (const name of names) release(name);
  const listed = list().flatMap(({ resources }) => resources);
  expect(listed.length).toBeLessThanOrEqual(100);
  expect(listed).toEqual(names.slice(-listed.length));
});

test("a client stays announced while a function outlasts its lock, and returns with a late release", () => {
  const { client, presences, send, release, list, passMinutes } = setUp();
  const overruns = [[{ presences } as unknown as LockNode]];
  const activity = { holds: () => [], waits: () => [], overruns: () => overruns } as unknown as Activity;
  client.add(activity);
  presences.cover(client, 3000);
  passMinutes(30);
  expect(client.presences.size).toBe(1);
  overruns.length = 0;
  passMinutes(7);
  expect(client.presences.size).toBe(0);
  send.mockClear();
  release("slow");
  expect(send).toHaveBeenCalledOnce();
  expect(list()).toHaveLength(1);
  expect(activity.overruns()).toEqual([]);
});
