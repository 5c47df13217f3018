import { afterEach, expect, test } from "vitest";
import type { LabStreamEvents } from "@/lib/contract";
import type { Lab } from "@/lib/lab";
import { clientPids, headlessLab, isAlive } from "../../support/lab/lab";
import { troublesOf } from "../../support/lab/lab-verdict";
import { until } from "../../support/until";

const headless = headlessLab();
const LIMIT_MS = 120_000;
const SOON_MS = 30_000;
const [DRIVER, OTHER] = ["viewer-driver", "viewer-other"];

let lab: Lab;
afterEach(() => lab.close());

const isOver = (id: string) => () => !["starting", "playing"].includes(lab.run(id).state);

/** Starts a long run under the driver and waits for its clients. */
async function begin(): Promise<{ readonly id: string; readonly pids: readonly number[] }> {
  const { id } = await lab.start({ scenario: "crash-restart", seed: 1, viewer: DRIVER });
  await until(() => clientPids(lab.run(id)).length === 2, "two clients to be there", SOON_MS);
  return { id, pids: clientPids(lab.run(id)) };
}

test("a run whose driver leaves goes on while somebody else watches, and its seat is free", async () => {
  lab = headless.open({ leaveMs: 300 });
  const leave = lab.watch(DRIVER, () => undefined);
  lab.watch(OTHER, () => undefined);
  const { id } = await begin();
  leave();
  await until(async () => (await lab.view()).audience.driver === null, "the seat to be free", SOON_MS);
  expect(isOver(id)()).toBe(false);
  expect(await lab.stop(id, OTHER)).toMatchObject({ state: "stopped", problem: null });
});

test("one page drives: another one must take over before it may stop the run", async () => {
  lab = headless.open();
  for (const viewer of [DRIVER, OTHER]) lab.watch(viewer, () => undefined);
  const { id, pids } = await begin();
  await expect(lab.stop(id, OTHER)).rejects.toMatchObject({ code: "lab_busy" });
  expect(lab.takeOver(id, OTHER)).toEqual({ viewers: 2, driver: OTHER });
  await expect(lab.stop(id, DRIVER)).rejects.toMatchObject({ code: "lab_busy" });
  expect((await lab.stop(id, OTHER)).state).toBe("stopped");
  expect(pids.some(isAlive)).toBe(false);
});

test("whoever watches gets the whole record, whenever they came", async () => {
  lab = headless.open();
  const early = collect();
  const { id } = await lab.start({ scenario: "single-instance", seed: 3 });
  await until(() => lab.run(id).events.length > 5, "something to happen", SOON_MS);
  const late = collect();
  await until(isOver(id), "the run to end", LIMIT_MS);
  for (const seen of [early, late]) {
    await until(() => seen.state() === "met", "the end to be told", SOON_MS);
    expect(seen.events().toSorted((a, b) => a.atMs - b.atMs)).toEqual(lab.run(id).events);
  }
});

test("the last ten runs are kept, and nothing of an older one; only the newest can be driven", async () => {
  lab = headless.open();
  const ids: string[] = [];
  for (let runs = 0; runs < 11; runs += 1) {
    const { id } = await lab.start({ scenario: "single-instance", seed: runs });
    await lab.stop(id, null);
    ids.push(id);
  }
  const { runs } = await lab.view();
  expect(runs.map(({ id }) => id)).toEqual(ids.slice(1).toReversed());
  expect(runs.map(({ seed }) => seed)).toEqual([10, 9, 8, 7, 6, 5, 4, 3, 2, 1]);
  expect(lab.run(ids[1] ?? "")).toMatchObject({ seed: 1, state: "stopped" });
  expect(() => lab.run(ids[0] ?? "")).toThrow("The last 10 runs are kept");
  expect(() => lab.takeOver(ids[1] ?? "", OTHER)).toThrow("a newer one has started");
});

test("a crowd is only for a scenario that has one, and is played as it was asked for", async () => {
  lab = headless.open();
  const crowd = { clients: 3, isJittered: false, isInTurn: true };
  await expect(lab.start({ scenario: "crash-restart", seed: 1, crowd })).rejects.toMatchObject({
    code: "invalid_request",
  });
  const { id } = await lab.start({ scenario: "contention", seed: 1, n: 3, crowd });
  await until(isOver(id), "the contests to be over", LIMIT_MS);
  const run = lab.run(id);
  const { events } = run;
  expect(troublesOf(run)).toEqual([]);
  expect(events.find(({ kind }) => kind === "contest")).toMatchObject({ crowd });
  expect(events.findLast((event) => event.kind === "told")?.text).toMatch(/^3 clients, no jitter, sequential: /);
  const wins = events.flatMap((event) => (event.kind === "granted" ? [event.votes] : []));
  expect(wins.length).toBeGreaterThan(0);
  for (const votes of wins) expect(votes.filter(({ kind }) => kind === "granted").length).toBeGreaterThanOrEqual(2);
});

function collect() {
  let last: LabStreamEvents["run"]["run"] = null;
  lab.watch(null, (event) => {
    if (event.name === "run") last = event.data.run;
    if (event.name === "more" && last !== null) {
      last = { ...event.data.status, events: [...last.events, ...event.data.events] };
    }
  });
  return { state: () => last?.state, events: () => last?.events ?? [] };
}
