import { expect, onTestFinished, test } from "vitest";
import type { Inventory } from "@/lib/locks";
import { Simulation } from "@/test/support/scorecard/simulation";
import type { Library } from "@/test/support/scorecard/worker";
import { LOCK } from "@/test/support/scorecard/world";
import { RENEWING } from "../../unit/scorecard/worlds";

type Story = (simulation: Simulation) => void;

const hung: Story = ({ worker }) => {
  worker("billing").acquire(LOCK, RENEWING);
  worker("mail").wait(LOCK);
};
const killed: Story = ({ worker, at }) => {
  const billing = worker("billing").acquire(LOCK, { ttl: 900, renewEvery: 10 });
  at(45, () => billing.kill());
};
const killedWithWaiter: Story = (simulation) => {
  killed(simulation);
  simulation.worker("mail").wait(LOCK);
};

async function judge(simulation: Simulation, inventory: Inventory) {
  const { status, severity, advice, evidence } = await simulation.clock.until(inventory.lookup.detail(LOCK));
  return { status, severity, advice, evidence: evidence.map(({ kind }) => kind) };
}

test.each<[string, Library, Story, string]>([
  ["a queue that has stalled for five minutes", "unidentified", hung, "queue_stalled"],
  ["stopped renewals", "unidentified", killed, "stopped_renewing"],
  ["a holder that is gone while another client waits", "engine", killedWithWaiter, "holder_disconnected"],
])("the next process judges %s as the last one did, within two seconds", async (_, library, story, evidence) => {
  const simulation = new Simulation({ nodeCount: 5, library });
  const first = await simulation.startConsole();
  await simulation.advanceTo(0);
  story(simulation);
  await simulation.advanceTo(330);
  const before = await judge(simulation, first);
  expect(before).toMatchObject({ status: "stuck", evidence: expect.arrayContaining([evidence]) });
  simulation.stopConsole();
  await simulation.advanceTo(340);
  const next = await simulation.startConsole();
  onTestFinished(() => next.stop());
  await simulation.advanceTo(342);
  expect(await judge(simulation, next)).toEqual(before);
});

test("a recorded wait does not count once the waiters have left", async () => {
  const simulation = new Simulation({ nodeCount: 1, library: "unidentified" });
  await simulation.startConsole();
  await simulation.advanceTo(0);
  simulation.worker("billing").acquire(LOCK, RENEWING);
  const mail = simulation.worker("mail").wait(LOCK);
  await simulation.advanceTo(60);
  simulation.stopConsole();
  mail.kill();
  const next = await simulation.startConsole();
  onTestFinished(() => next.stop());
  await simulation.advanceTo(80);
  simulation.worker("export").wait(LOCK);
  await simulation.advanceTo(90);
  expect(await judge(simulation, next)).toMatchObject({ status: "held", evidence: [] });
});
