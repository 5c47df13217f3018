import { observeProblems } from "@/lib/alerts/problems";
import { progress } from "@/lib/alerts/progress";
import { type AlertState, readState } from "@/lib/alerts/state";
import { ALERT_CAUSES, type IsRetired } from "@/lib/contract";
import type { Inventory } from "@/lib/locks";
import { readCluster } from "./observe";
import type { Simulation } from "./simulation";

/** One evaluation of the alerts, as it would be stored. */
export async function evaluate(
  state: AlertState,
  simulation: Simulation,
  inventory: Inventory,
  isRetired?: IsRetired,
): Promise<AlertState> {
  const [now, cluster] = [simulation.wallClock(), readCluster(simulation, inventory)];
  const issues = (await simulation.clock.until(inventory.issues(cluster, false))).all();
  const facts = {
    now,
    cluster,
    issues,
    isRetired,
    incidents: simulation.incidents.list(),
    areIssuesComplete: true,
    lockOf: (resource: string) => inventory.findListed([resource])[0],
    findHold: (resource: string, fingerprint: string | null) => inventory.lookup.findHold(resource, fingerprint),
  };
  const channels = [{ id: "browsers", causes: ALERT_CAUSES, afterMs: 0 }];
  const { alerts } = progress(state.alerts, observeProblems(facts, { ...state, seenHere: new Set() }), {
    now,
    channels,
    isSilenced: () => false,
  });
  return readState(JSON.stringify({ ...state, alerts }));
}
