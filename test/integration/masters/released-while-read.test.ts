import { Redis } from "ioredis";
import { expect, onTestFinished, test } from "vitest";
import type { Send } from "@/lib/engine/redis/node-api";
import { PlainReader } from "@/lib/masters/reading/plain-reader";
import { MasterWorld } from "../../support/engine/test-master";
import { addRedisUser } from "../../support/servers/redis-users";

test("the Reader still reads hashes after a lock was released in the middle of a reading", async () => {
  const world = new MasterWorld();
  onTestFinished(() => world.clear());
  const server = await world.server();
  const client = new Redis(await addRedisUser(server, "Reader"));
  onTestFinished(() => client.disconnect());
  for (const key of ["released", "held"]) await server.client.hset(key, "thread", "1");
  const send: Send = async (command, ...args) => {
    try {
      const value = await client.callBuffer(command, ...args);
      if (command === "TYPE") await server.client.del("released");
      return { kind: "answer", value };
    } catch (error) {
      return { kind: "error", reason: (error as Error).message };
    }
  };
  const reader = new PlainReader({ send, together: (sends) => sends() });

  expect(await reader.read(["released"])).toMatchObject([{ type: "none" }]);
  expect(await reader.read(["held"])).toMatchObject([{ elements: { words: ["thread", "1"] } }]);
});
