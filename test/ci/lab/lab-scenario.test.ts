import { expect, test } from "vitest";
import { SCENARIOS } from "@/lib/lab";
import { blindSpots } from "../../support/fakes/forged-record";
import { clientPids, headlessLab, isAlive } from "../../support/lab/lab";
import { FORGERIES } from "../../support/lab/lab-forgeries";
import { troublesOf } from "../../support/lab/lab-verdict";

const lab = headlessLab();

test("the quorum scenario passes its checks on real servers, and leaves no client running", async () => {
  const scenario = SCENARIOS["five-masters"];
  const run = await lab.play(scenario, { seed: 7 });
  expect(troublesOf(run)).toEqual([]);
  expect(run.checks.length).toBeGreaterThan(0);
  expect(run.events.flatMap((event) => (event.kind === "told" ? event.text : []))).toEqual([
    ...[5, 4, 3].map((up) => `${up} of 5 nodes up, quorum 3: Alice acquires the lock.`),
    "2 of 5 nodes up, quorum 3: Alice is refused.",
  ]);
  expect(blindSpots(run, scenario, FORGERIES[scenario.id])).toEqual([]);
  expect(clientPids(run).filter(isAlive)).toEqual([]);
});

test("in the crash scenario, the holder with the restart guard reclaims its key", async () => {
  const scenario = SCENARIOS["crash-restart"];
  const run = await lab.play(scenario, { seed: 7 });
  expect(troublesOf(run)).toEqual([]);
  expect(run.events).toContainEqual(expect.objectContaining({ text: expect.stringContaining("Carol has reclaimed") }));
  expect(blindSpots(run, scenario, FORGERIES[scenario.id])).toEqual([]);
});
