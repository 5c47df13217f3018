import type { Cause } from "@/lib/contract";
import type { Runtime } from "@/lib/server/console";
import type { Write } from "../../support/frameworks/recording";
import type { TestServer } from "../../support/servers/redis-server";
import { rounded } from "../support/bench";

const WRITES = /^(p?set|del|unlink|p?expire|persist|getset|incr|decr|h(m?set|del|incr)|z(add|rem))/;

export type KeyTest = (key: string) => boolean;

interface Sample {
  readonly at: number;
  readonly issues: readonly Cause[];
}

/** What was written to Redis, and what the console made of it. Times are epoch milliseconds. */
export class Observer {
  readonly startedAt = Date.now();
  readonly writes: Write[] = [];
  /** The latest certainty of each name that was listed. */
  readonly listed = new Map<string, string>();
  readonly #samples: Sample[] = [];

  get sampledAt(): number {
    return this.#samples.at(-1)?.at ?? this.startedAt;
  }

  /** @returns stops it */
  async record({ client }: TestServer): Promise<() => void> {
    const monitor = await client.monitor();
    // An interrupt ends the server first.
    monitor.on("error", () => monitor.disconnect());
    monitor.on("monitor", (time: string, [name = "", key = "", ...words]: string[]) => {
      const [atMs, command] = [Math.round(1000 * Number(time)) - this.startedAt, name.toLowerCase()];
      if (command === "del" || command === "unlink")
        for (const each of [key, ...words]) this.writes.push([atMs, "del", each]);
      else if (WRITES.test(command)) this.writes.push([atMs, command, key, ...words]);
    });
    return () => monitor.disconnect();
  }

  /** Reads as alerting does, because a request would wake the console. */
  async sample({ cluster }: Runtime): Promise<void> {
    const issues = (await cluster.inventory.causes(cluster.status(), false)).list().causes;
    this.#samples.push({ at: Date.now(), issues });
    for (const { resource, certainty } of cluster.inventory.names.listNames()) this.listed.set(resource, certainty);
  }

  /** The share of the samples so far that had such an issue. */
  percentWith(isOwn: KeyTest, severity: Cause["severity"]): number {
    const affected = this.listIssues(isOwn).filter(({ issues }) => issues.some((each) => each.severity === severity));
    return rounded((100 * affected.length) / this.#samples.length);
  }

  /** The samples with an issue about such keys, reduced to those issues. */
  listIssues(isOwn: KeyTest, from = 0): Sample[] {
    const isAbout = ({ items }: Cause): boolean => items.some(({ resource }) => isOwn(resource));
    return this.#samples
      .map(({ at, issues }) => ({ at, issues: issues.filter(isAbout) }))
      .filter(({ at, issues }) => at >= from && issues.length > 0);
  }
}
