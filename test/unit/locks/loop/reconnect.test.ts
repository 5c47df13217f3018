import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { locksQuerySchema } from "@/lib/contract";
import type { Inventory } from "@/lib/locks";
import { ToldMaster } from "../../../support/fakes/told-master";
import { inventoryOver } from "../../../support/locks/inventory-over";
import { until } from "../../../support/until";

const TOKEN = "8f3a91c21b77d0ab8f3a91c25b77d0ab";

let masters: ToldMaster[];
let inventory: Inventory;
beforeEach(async () => {
  masters = [..."abcde"].map((name) => new ToldMaster(name));
  inventory = inventoryOver(masters);
  const started = inventory.start();
  for (const { feed } of masters) feed.armed();
  await started;
  await until(() => inventory.progress.scan().complete === 5, "every node to be read");
});
afterEach(() => inventory.stop());

test("a lock taken while no node could tell is asked of all nodes, not judged by the first that was read again", async () => {
  const heard = new Set<string>();
  inventory.subscribe(({ changed }) => {
    for (const { verdict, votes } of changed) heard.add(`${verdict} ${votes}`);
  });
  for (const master of masters) {
    master.feed.lost("reset", false);
    master.put("orders:42", TOKEN, 60_000);
    // Reading everything takes the others long.
    if (master.id !== "a") master.scan = () => new Promise(() => undefined);
    master.feed.armed();
  }
  await until(() => heard.size > 0, "the lock to be told");
  expect([...heard]).toEqual(["held 5"]);
  const { locks } = await inventory.list(locksQuerySchema.parse({}));
  expect(locks).toMatchObject([{ verdict: "held", votes: 5 }]);
});

test("a lock taken since a node hangs is unknown there and not missing, also before the node counts as silent", async () => {
  const heard = new Set<string | undefined>();
  inventory.subscribe(({ changed }) => {
    for (const { nodes } of changed) heard.add(nodes[4]?.reading);
  });
  for (const master of masters) {
    master.put("orders:42", TOKEN, 60_000);
    if (master.id === "e") {
      master.isAnswering = false;
      master.fault = { kind: "timeout" };
    } else master.feed.changed(["orders:42"]);
  }
  await until(() => heard.size > 0, "the lock to be told");
  expect([...heard]).toEqual(["unknown"]);
});

test("locks that are at risk only because nodes fell silent are not read again on the others", async () => {
  const heard: string[] = [];
  inventory.subscribe(({ changed }) => heard.push(...changed.map(({ verdict, votes }) => `${verdict} ${votes}`)));
  for (const master of masters) {
    master.put("orders:42", TOKEN, 60_000);
    master.feed.changed(["orders:42"]);
  }
  await until(() => heard.at(-1) === "held 5", "the lock to be told");
  const reads = masters.slice(0, 3).map((master) => vi.spyOn(master, "read"));
  for (const master of masters.slice(3)) {
    master.fault = { kind: "unreachable", reason: "cut off" };
    master.say({});
  }
  await until(() => heard.at(-1) === "at_risk 3", "the risk to be told");
  for (const read of reads) expect(read).not.toHaveBeenCalled();
});
