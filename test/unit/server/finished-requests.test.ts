// A signal that lasts as long as the process must not grow with the requests that it could have aborted.

import { getEventListeners } from "node:events";
import { expect, onTestFinished, test, vi } from "vitest";
import { findKeys } from "@/lib/api/actions/queries/find-keys";
import { ConsoleClient } from "@/lib/cli/sessions/remote/client";
import { keySearchQuerySchema } from "@/lib/contract";
import { linkSignals, withLinkedSignal } from "@/lib/engine/core";
import { VirtualClock } from "@/lib/engine/testing";
import { serverSentEvents } from "@/lib/server/events/writer";
import { inputOf } from "../../support/fakes/action-input";
import { fakeMasters } from "../../support/fakes/fake-master";
import { contextOver } from "../api/actions/context-over";

/** Its listeners, and the signals that Node.js has made from it with `AbortSignal.any`. */
function countRemains(signal: AbortSignal): number {
  const key = Object.getOwnPropertySymbols(signal).find(({ description }) => description === "kDependantSignals");
  const dependents: Set<unknown> | undefined = key && Reflect.get(signal, key);
  return getEventListeners(signal, "abort").length + (dependents?.size ?? 0);
}

function openStream(leaving: readonly AbortSignal[]): ReadableStream<Uint8Array> {
  const slot = { schedule: () => undefined, release: () => undefined };
  const source = { slot, leaving, newId: () => 1, clock: new VirtualClock(), wallClock: () => 0 };
  return serverSentEvents(source, async () => undefined).body as ReadableStream<Uint8Array>;
}

test("an event stream leaves nothing on the console's signal, however it ends", async () => {
  const [stopping, request] = [new AbortController(), new AbortController()];
  const canceled = openStream([new AbortController().signal, stopping.signal]);
  openStream([request.signal, stopping.signal]);
  openStream([stopping.signal, AbortSignal.abort()]);
  expect(countRemains(stopping.signal)).toBeGreaterThan(0);
  await canceled.cancel();
  request.abort();
  expect(countRemains(stopping.signal)).toBe(0);
});

test("a key search leaves nothing on the console's signal", async () => {
  const context = contextOver(fakeMasters(1));
  await findKeys.run(
    { ...inputOf({}, undefined), query: keySearchQuerySchema.parse({ contains: "lock" }) } as never,
    context,
  );
  expect(countRemains(context.console.stopping)).toBe(0);
});

test("a command's requests and streams leave nothing on its interrupt signal", async () => {
  vi.stubGlobal("fetch", async () => new Response("unavailable", { status: 503 }));
  onTestFinished(() => void vi.unstubAllGlobals());
  const { signal } = new AbortController();
  const client = new ConsoleClient("http://localhost", { token: null } as never, signal);
  await expect(client.request("GET /cluster")).rejects.toThrow();
  await expect(client.readEvents({}).next()).rejects.toThrow();
  expect(countRemains(signal)).toBe(0);
});

test("work that fails leaves nothing on its sources", async () => {
  const { signal } = new AbortController();
  await expect(withLinkedSignal([signal], () => Promise.reject(new Error("failed")))).rejects.toThrow("failed");
  expect(countRemains(signal)).toBe(0);
});

test("links share one listener, and all that remain abort with the source's reason", () => {
  const stopping = new AbortController();
  const links = Array.from({ length: 20 }, () => linkSignals([stopping.signal]));
  links[0]?.unlink();
  expect(countRemains(stopping.signal)).toBe(1);
  stopping.abort("stopped");
  expect(links.map(({ signal }) => signal.reason)).toEqual([undefined, ...Array(19).fill("stopped")]);
  expect(countRemains(stopping.signal)).toBe(0);
});
