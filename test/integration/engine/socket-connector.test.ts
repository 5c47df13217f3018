import { randomBytes } from "node:crypto";
import { Redis } from "ioredis";
import { Redis as Redis5 } from "ioredis-5";
import { expect, onTestFinished, test } from "vitest";
import { socketConnector } from "@/lib/engine/redis/connection/socket-connector";
import { startRedisServers } from "../../support/servers/redis-server";

test("replies of any length stay intact while sockets of ioredis 5 and 6 read into the same buffer", async () => {
  const { servers, stop } = await startRedisServers(1);
  onTestFinished(stop);
  const Connector = socketConnector({ host: "127.0.0.1", port: servers[0]?.port });
  const echoed = [Redis, Redis5 as unknown as typeof Redis].map(async (Client) => {
    const client = new Client({ Connector });
    onTestFinished(() => client.disconnect());
    const sent = [1, 40, 5000, 65_536, 300_000, 40].map((length) => randomBytes(length));
    const replies = await Promise.all(sent.map((bytes) => client.echoBuffer(bytes)));
    expect(Buffer.concat(replies).equals(Buffer.concat(sent))).toBe(true);
  });
  await Promise.all(echoed);
});
