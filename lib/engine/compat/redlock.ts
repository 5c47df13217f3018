import { type CallSettings, checkOptions } from "@/lib/engine/core";
import { Redlock as MainRedlock, type RedlockSettings, systemClock } from "@/lib/engine/redis";
import { warnOfOption } from "../redis/option-warning";
import { CompatClient, type Settings } from "./client";

type NodeSettings = Pick<
  RedlockSettings,
  "guard" | "nodeTimeoutMs" | "clockErrorMs" | "quorum" | "maxTtlMs" | "clientName" | "identify"
>;
type Scripts = {
  readonly [Name in "acquireScript" | "extendScript" | "releaseScript"]?: string | ((script: string) => string);
};

class Engine extends MainRedlock {
  beginRetries(resources: readonly string[], settings: CallSettings): Promise<() => void> {
    return this.beginWait(resources, settings);
  }
}

/**
 * A replacement for the `Redlock` class of node-redlock 5, with the same methods, results and errors. Pass one client
 * per independent master. It emits `error` for each node that votes against an operation.
 */
export class Redlock extends CompatClient {
  constructor(
    clients: ConstructorParameters<typeof MainRedlock>[0],
    settings: Partial<Settings> & NodeSettings = {},
    scripts: Scripts = {},
  ) {
    const checked = checkOptions("compatClient", settings, warnOfOption);
    super(clients, checked, (voters, { driftFactor }) => {
      const { guard, nodeTimeoutMs, clockErrorMs, quorum, maxTtlMs, clientName, identify } = checked;
      const own = { driftFactor, guard, nodeTimeoutMs, clockErrorMs, quorum, maxTtlMs, clientName, identify };
      return { engine: new Engine(voters, own, scripts), clock: systemClock, wallClock: () => Date.now() };
    });
  }
}
