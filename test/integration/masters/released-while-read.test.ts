import { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import type { Send } from "@/lib/engine/redis/node-api";
import { PlainReader } from "@/lib/masters/reading/plain-reader";
import { MasterWorld } from "../../support/engine/test-master";
import type { TestServer } from "../../support/servers/redis-server";
import { addRedisUser, REDIS_USERS } from "../../support/servers/redis-users";

const TYPES = [
  { write: ["HSET", "thread", "1"], words: ["thread", "1"] },
  { write: ["SADD", "thread"], words: ["thread"] },
  { write: ["ZADD", "1", "thread"], words: ["thread", "1"] },
];

const world = new MasterWorld();
let server: TestServer;
beforeAll(async () => {
  server = await world.server();
});
afterAll(() => world.clear());

describe.each(REDIS_USERS)("the %s", (user) => {
  test.each(TYPES)(
    "loses only the key that is deleted in the middle of a reading: $write.0",
    async ({ write, words }) => {
      const [writeCommand = "", ...content] = write;
      const client = new Redis(await addRedisUser(server, user));
      onTestFinished(() => client.disconnect());
      // The key is deleted before each command of the reading in turn, until a reading ends first.
      for (let deletedAt = 1, isDeleted = true; isDeleted; deletedAt += 1) {
        await server.client.flushall();
        for (const key of ["released", "held"]) await server.client.call(writeCommand, key, ...content);
        let sent = 0;
        let previous: Promise<unknown> = Promise.resolve();
        const send: Send = (command, ...args) => {
          const reply = previous.then(async () => {
            sent += 1;
            if (sent === deletedAt) await server.client.del("released");
            return client.callBuffer(command, ...args).then(
              (value) => ({ kind: "answer", value }) as const,
              (error: Error) => ({ kind: "error", reason: error.message }) as const,
            );
          });
          previous = reply;
          return reply;
        };
        const reader = new PlainReader({ send, together: (sends) => sends() });

        const readings = await reader.read(["released"]);
        isDeleted = sent >= deletedAt;
        expect(readings, `command ${deletedAt}`).toMatchObject([
          isDeleted ? { type: "none" } : { elements: { words } },
        ]);
        expect(await reader.read(["held"])).toMatchObject([{ elements: { words } }]);
      }
    },
  );
});
