import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { expect, test } from "vitest";
import { isRefusal } from "@/lib/masters/refusal";
import { monitor } from "@/lib/masters/trace/monitor";

test.each(["timeout", "lost", "not_sent"])("a command that ends as %s was not refused", (kind) => {
  expect(isRefusal({ kind, reason: "no response" })).toBe(false);
});

test.for([
  ["-NOPERM this user has no permissions", "refused"],
  ["-ERR unknown command", "refused"],
  ["-BUSY Redis is busy running a script", "unanswered"],
  [null, "unanswered"],
])("MONITOR with the reply %s is %s", async ([reply, kind]) => {
  const socket = new Duplex({ read() {}, write: (_chunk, _encoding, done) => done() });
  const limits = { durationMs: 1000, maxBytes: 1000, signal: new AbortController().signal, maySubscribe: true };
  const listener = { started() {}, received: () => undefined, wentQuiet() {}, quietMs: 25 };
  const result = monitor(socket as Socket, limits, listener);
  if (reply === null) socket.destroy();
  else socket.push(`${reply}\r\n`);
  expect(await result).toMatchObject({ kind });
});
