import { expect, test } from "vitest";
import { Simulation } from "@/test/support/scorecard/simulation";

test("a node whose first scan ended while its tracking connection was silent is kept current afterwards", async () => {
  const simulation = new Simulation({ nodeCount: 3, library: "unidentified" });
  const after = <Result>(seconds: number, work: () => Promise<Result>) =>
    new Promise<void>((resolve) =>
      simulation.clock.schedule(Math.max(0, 1000 * seconds - simulation.clock.now()), resolve),
    ).then(work);
  for (const master of simulation.masters.slice(0, 1)) {
    const [scan, follow] = [master.scan.bind(master), master.follow.bind(master)];
    master.scan = (step) => after(3, () => scan(step));
    master.follow = (...words) => {
      const feed = follow(...words);
      return { ...feed, fence: () => after(5, () => feed.fence()) };
    };
  }
  const inventory = await simulation.startConsole();
  inventory.subscribe(() => {});
  await simulation.advanceTo(15);
  const [first] = inventory.progress.scan().nodes;
  inventory.stop();
  expect(first).toMatchObject({ mode: "tracking", state: "complete" });
  expect(first?.ageMs).toBeLessThan(1000);
});
