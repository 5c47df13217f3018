import { spawn } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test } from "vitest";
import { clientChannel } from "@/lib/engine/redis";
import { bundle } from "@/lib/setup/bundle.mjs";
import { makeBundleFolder } from "../../support/run-bundled.mjs";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";

test("a holder whose instance was collected stays connected while its lock is valid, and can exit", async () => {
  const { servers, stop } = await startRedisServers(1);
  const { url, client } = servers[0] as TestServer;
  const folder = makeBundleFolder();
  onTestFinished(() => stop().then(() => rmSync(folder, { recursive: true })));
  await bundle(process.cwd(), { holder: "test/support/engine/token-only-holder-main.ts" }, folder);
  const child = spawn(process.execPath, ["--expose-gc", join(folder, "holder.mjs"), url]);
  onTestFinished(() => void child.kill());
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const tokens = Object.entries<string>(JSON.parse((await lines.next()).value ?? ""));
  const listConnected = async (): Promise<string[]> => {
    const channels = await client.pubsub("CHANNELS");
    return tokens.filter(([, token]) => channels.includes(clientChannel(token.slice(0, 12)))).map(([name]) => name);
  };

  await expect.poll(listConnected).toHaveLength(tokens.length);
  const listAfterLinger = (): Promise<string[]> => {
    child.stdin.write("skip the linger\n");
    return listConnected();
  };
  await expect.poll(listAfterLinger, { interval: 500 }).toEqual(["client", "url", "extended"]);
  child.stdin.end();
  expect((await lines.next()).value ?? "").toBe("0 instances left");
  await expect.poll(() => child.exitCode).toBe(0);
});
