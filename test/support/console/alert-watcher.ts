// A program that looks after the alerts of a cluster until it is killed. The file `state` says how many of the three nodes vote.

import { readFileSync } from "node:fs";
import { Alerts, type Facts } from "@/lib/alerts";
import { Store } from "@/lib/database";

const [place = "", url = "", state = ""] = process.argv.slice(2);

async function facts(): Promise<Facts> {
  const voting = Number(readFileSync(state, "utf8"));
  const nodes = ["a", "b", "c"].map((id, index) => ({
    id,
    voting: index < voting,
    faults: [],
    condition: "admitted",
    state: "up",
  }));
  const cluster = { n: 3, quorum: 2, voting, canLose: voting - 2, nodes } as unknown as Facts["cluster"];
  return { now: Date.now(), cluster, issues: [], areCausesWhole: true, lockOf: () => undefined, incidents: [] };
}

const alerts = new Alerts({
  store: await Store.open(JSON.parse(place), { cluster: "main", console: String(process.pid) }),
  webhooks: [{ url, form: "json", causes: ["no_quorum"], afterMs: 0, name: "json" }],
  frame: { cluster: "main", linkTo: (page) => page },
  facts,
  onFailure: (error) => process.stderr.write(`${error}\n`),
  everyMs: 100,
});
alerts.start();
process.stdout.write("started\n");
