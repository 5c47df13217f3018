// A Redlock client without a name, whose connections come from a loopback address of its own. ioredis cannot choose one.

import { once } from "node:events";
import { connect, type Socket } from "node:net";
import type { TestServer } from "../servers/redis-server";

const RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
const EXTEND =
  "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) end return 0";

/**
 * Each method takes the letters of the nodes to ask, and resolves to the number of nodes that did it.
 *
 * @param onEnd registers the closing of the connections; by default for the end of the Vitest test
 */
export async function connectFrom(
  localAddress: string,
  servers: readonly TestServer[],
  key: string,
  onEnd?: (close: () => void) => void,
) {
  // Protected mode admits only 127.0.0.1. The servers listen on that address alone.
  await Promise.all(servers.map(({ client }) => client.config("SET", "protected-mode", "no")));
  const sockets = servers.map(({ port }) => connect({ host: "127.0.0.1", port, localAddress, noDelay: true }));
  // A test may kill a server.
  for (const socket of sockets) socket.on("error", () => undefined);
  // Playwright cannot load Vitest.
  (onEnd ?? (await import("vitest")).onTestFinished)(() => {
    for (const socket of sockets) socket.destroy();
  });
  await Promise.all(sockets.map((socket) => once(socket, "connect")));
  const send = async (nodes: string, ...words: (string | number)[]): Promise<number> => {
    const request = `*${words.length}\r\n${words.map((word) => `$${String(word).length}\r\n${word}\r\n`).join("")}`;
    const replies = [...nodes].map(async (node) => {
      const socket = sockets["abcde".indexOf(node)] as Socket;
      socket.write(request);
      return String((await once(socket, "data"))[0]);
    });
    return (await Promise.all(replies)).filter((reply) => /^(\+OK|:1)/.test(reply)).length;
  };
  return {
    send,
    acquire: (nodes: string, token: string, ttlMs = 60_000) => send(nodes, "SET", key, token, "NX", "PX", ttlMs),
    extend: (nodes: string, token: string, ttlMs = 60_000) => send(nodes, "EVAL", EXTEND, 1, key, token, ttlMs),
    release: (nodes: string, token: string) => send(nodes, "EVAL", RELEASE, 1, key, token),
  };
}
