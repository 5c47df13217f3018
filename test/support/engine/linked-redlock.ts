import { RedlockEngine } from "@/lib/engine/core";
import { systemClock, systemRandom } from "@/lib/engine/redis";
import { createMasters, type MasterNode } from "@/lib/masters";
import { Link } from "../servers/link";
import { until } from "../until";
import { type RealRedlock, startRealRedlock } from "./real-redlock";

/** An engine that reaches its servers over links with faults in them. `world.redlock` is a rival that reaches them directly. */
export interface LinkedRedlock {
  readonly world: RealRedlock;
  readonly redlock: RedlockEngine;
  readonly masters: readonly MasterNode[];
  readonly links: readonly Link[];
  stop(): Promise<void>;
}

/** As `startRealRedlock` with `size` servers. */
export async function startLinkedRedlock(size: number): Promise<LinkedRedlock> {
  const world = await startRealRedlock({ up: size });
  const linked = await linkTo(world);
  await until(() => linked.masters.every((master) => master.status().state === "up"), "all links to be up");
  return {
    world,
    ...linked,
    async stop() {
      await linked.close();
      await world.stop();
    },
  };
}

/** Another engine over links of its own. Its nodes need not be up yet: see to that. */
export async function linkTo({
  servers,
  redlock: { settings },
}: RealRedlock): Promise<Omit<LinkedRedlock, "world" | "stop"> & { close(): Promise<void> }> {
  const links = await Promise.all(servers.map((server) => Link.start(server.port)));
  const urls = links.map((link, index) => `${link.url}#${"abcdefgh"[index]}`);
  const masters = createMasters(urls, { nodeTimeoutMs: settings.nodeTimeoutMs, probeEveryMs: 100 });
  return {
    redlock: new RedlockEngine(masters, { clock: systemClock, random: systemRandom, settings }),
    masters,
    links,
    async close() {
      await Promise.all(masters.map((master) => master.close()));
      for (const link of links) link.close();
    },
  };
}
