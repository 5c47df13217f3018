import { formatDuration } from "@/lib/contract";
import type { EmbeddedCluster } from "@/lib/embedded";
import type { Clock } from "@/lib/engine/core";
import { Guard, membersOf } from "@/lib/engine/redis";
import type { Master } from "@/lib/masters";
import type { Config } from "./env";
import { log } from "./telemetry/log";

const ADMIT_MS_MAX = 3000;
const ADMIT_PAUSE_MS = 50;

/**
 * The restart guard. A read-only console never uses the full guard, whose checks write markers. In the mode auto only
 * votes write them, so that console still reads the losses that engine clients have found.
 *
 * @param urls as the masters are connected to
 * @throws RangeError for a URL that cannot be used
 */
export function guardOf(config: Config, embedded: EmbeddedCluster | null, urls: readonly string[]): Guard {
  return new Guard({
    mode: config.readOnly && config.guard !== "off" ? "auto" : config.guard,
    isReadOnly: config.readOnly,
    maxTtlMs: config.maxTtlMs,
    // Other clients name the embedded servers, not the links to them on which faults are done.
    members: embedded === null ? membersOf(urls) : embedded.nodes.map(({ address }) => address),
  });
}

/** Lets the embedded servers vote at once. The console has just started them empty, so no lock can be held. */
export async function admitOwnCluster(masters: readonly Master[], clock: Clock): Promise<void> {
  await Promise.all(
    masters.map(async (master) => {
      if (await isAdmitted(master, clock)) return;
      log("warn", `Node ${master.id} could not be admitted and waits for its quarantine to end.`);
    }),
  );
}

/** Retries for a while: on a busy machine a first reply may come too late, and the node would then be in quarantine for a minute. */
async function isAdmitted(master: Master, clock: Clock): Promise<boolean> {
  const until = clock.now() + ADMIT_MS_MAX;
  while ((await master.bootstrap()).kind !== "done") {
    if (clock.now() > until) return false;
    await new Promise<void>((resolve) => clock.schedule(ADMIT_PAUSE_MS, resolve, true));
  }
  return true;
}

/** Logs each address that Sentinels name, before anything connects to it. */
export function announceAddresses(masters: readonly Master[]): void {
  for (const master of masters) {
    let { address } = master;
    master.onChange(() => {
      if (master.address === address) return;
      address = master.address;
      log("info", `Node ${master.id}: Sentinel reports ${address} as the master.`);
    });
  }
}

/** Logs the first quarantine of the full guard, which an operator may want to end. */
export function announceGuard({ isFull, quarantineMs }: Guard, { nodes }: Config): void {
  if (nodes === null || !isFull) return;
  const duration = formatDuration(Math.ceil(quarantineMs / 1000) * 1000);
  log("info", `Nodes that are new to the restart guard vote after ${duration}, or once they are bootstrapped.`);
}
