import { fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { beforeEach, expect, test } from "vitest";
import { getCluster } from "@/lib/server";
import { lateConsole, PATIENCE_MS } from "../../support/console/late-console";
import { until } from "../../support/until";

// The console reads its answers late, again and again, as on a busy machine: that alone says nothing about any lock.

const { lateUntil, ownConsole, server, untilFound } = await lateConsole();
beforeEach(ownConsole);
const TAKERS = fileURLToPath(new URL("../../support/load/lock-takers.mjs", import.meta.url));
const HOLDERS = 150;
/** Nothing is usual on a busy machine. */
const COMPARED_WITH_USUAL = ["held_long", "never_renewed"];

test("locks that are taken, extended and released as they should raise no alarm", {
  timeout: PATIENCE_MS,
}, async () => {
  const { events, incidents, inventory } = await getCluster();
  const alarms: { readonly resource: string; readonly text: string }[] = [];
  const holders = new Set<string>();
  const unsubscribe = events.subscribe((event) => {
    if (event.name !== "locks") return;
    for (const { resource, verdict, holder, evidence, renewals } of event.data.changed) {
      holders.add(`${holder?.fingerprint}`);
      if (verdict !== "held" && verdict !== "free") alarms.push({ resource, text: verdict });
      if (resource.startsWith("plain") && renewals > 0) alarms.push({ resource, text: "renewed" });
      for (const { kind, text } of evidence) if (!COMPARED_WITH_USUAL.includes(kind)) alarms.push({ resource, text });
    }
  });
  const names = Array.from({ length: 60 }, (_, index) => `${index % 2 === 0 ? "plain" : "renewed"}:${index}`);
  const takers = fork(TAKERS, [names.join(), JSON.stringify(["a", "b", "c"].map((name) => server(name).url))]);
  // Comes after the last message.
  const ended = once(takers, "disconnect");
  const keptWaiting = new Set<unknown>();
  takers.on("message", (name) => keptWaiting.add(name));
  await lateUntil(() => holders.size > HOLDERS, "many holders to be seen");
  takers.send("end");
  await ended;
  const readTotal = async () => (await inventory.list({ q: "", sort: "resource", limit: 1 })).total;
  await until(async () => (await readTotal()) === 0, "the last holds to end", PATIENCE_MS);
  unsubscribe();
  expect(incidents.list()).toEqual([]);
  const falseAlarms = alarms.filter(({ resource }) => !keptWaiting.has(resource));
  expect(falseAlarms, JSON.stringify(falseAlarms)).toEqual([]);
});

test("a second holder is found all the same, and why", { timeout: PATIENCE_MS }, async () => {
  const flush = () => Promise.all(["b", "c"].map((name) => server(name).client.flushdb()));
  expect((await untilFound("flushed", flush)).cause.kind).toBe("flushed");
});
