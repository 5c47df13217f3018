// On macOS, listening on 127.0.0.1 succeeds beside a program that listens on 0.0.0.0. Here every listen succeeds.

import { once } from "node:events";
import { createServer, type ListenOptions, Server } from "node:net";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { givePortBack, randomPort, takePort } from "@/lib/embedded/ports";
import { requireFreePort } from "@/lib/server/http/listen";

let other: Server;
let port: number;

beforeEach(async () => {
  port = await takePort(randomPort());
  other = createServer((socket) => socket.destroy()).listen({ host: "0.0.0.0", port });
  await once(other, "listening");
  givePortBack(port);
  const listen: (options: ListenOptions, done?: () => void) => Server = Server.prototype.listen;
  vi.spyOn(Server.prototype, "listen").mockImplementation(function (this: Server, options, done) {
    return listen.call(this, { ...options, port: 0 }, done);
  });
});

afterEach(() => {
  other.close();
  vi.restoreAllMocks();
});

test("an embedded node leaves a port to a program that listens on all addresses", async () => {
  const taken = await takePort(port);
  givePortBack(taken);
  expect(taken).toBeGreaterThan(port);
});

test.each(["127.0.0.1", "0.0.0.0"])("the console does not start on %s beside such a program", async (host) => {
  await expect(requireFreePort({ host, port }, "start")).rejects.toThrow(`Port ${port} is already in use.`);
  await once(other.close(), "close");
  await expect(requireFreePort({ host, port }, "start")).resolves.toBeUndefined();
});
