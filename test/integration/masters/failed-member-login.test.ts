// Whether a Cluster's failed member gets the login, seen on a real server at its address.

import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { systemClock } from "@/lib/engine/redis";
import { nodeOf, parseNodeUrl } from "@/lib/engine/redis/connection/node-url";
import { Connection } from "@/lib/engine/redis/node-api";
import { LoginGate } from "@/lib/masters/cluster/login-gate";
import type { MemberInfo } from "@/lib/masters/cluster/topology";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";

let started: TestServers;
beforeAll(async () => {
  started = await startRedisServers(1);
  await started.servers[0]?.client.call("ACL", "SETUSER", "console", "on", ">secret", "+@all");
});
afterAll(() => started.stop());

const report = (hasFailed: boolean) => ({ host: "127.0.0.1", port: started.servers[0]?.port, hasFailed }) as MemberInfo;

function createGate(hasFailed: boolean, isConfigured = false) {
  const { createClient } = nodeOf(parseNodeUrl(`redis://console:secret@127.0.0.1:${started.servers[0]?.port}`));
  return new LoginGate(report(hasFailed), createClient, isConfigured);
}

async function connect({ createClient }: LoginGate) {
  const connection = new Connection({
    createClient,
    silentAfterMs: () => 5000,
    onChange: () => {},
    onConnect: (send) => send("PING"),
  });
  onTestFinished(() => connection.close());
  await connection.whenOpen();
  return connection;
}

test("a failed member gets no new login after ten minutes, until it is back", async () => {
  const gate = createGate(false);
  gate.update(report(true));
  const early = await connect(gate);
  expect(String(Object(await early.send("ACL", "WHOAMI")).value)).toBe("console");

  const now = vi.spyOn(systemClock, "now").mockReturnValue((systemClock.now() + 601_000) as never);
  onTestFinished(() => now.mockRestore());
  gate.update(report(true));
  const late = await connect(gate);
  expect([late.isOpen, late.reason]).toEqual([false, "the cluster reports it as failed"]);
  expect(String(await started.servers[0]?.client.call("CLIENT", "LIST")).match(/user=console/g)).toHaveLength(1);
  expect(await early.send("PING")).toMatchObject({ kind: "answer" });

  gate.update(report(false));
  await expect.poll(() => late.isOpen, { timeout: 10_000 }).toBe(true);
});

test("a member that had failed before the start gets a login only at a configured address", async () => {
  expect((await connect(createGate(true))).isOpen).toBe(false);
  expect((await connect(createGate(true, true))).isOpen).toBe(true);
});
