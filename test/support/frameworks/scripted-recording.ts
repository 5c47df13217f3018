// Builds a recording by hand, for cases that the real applications do not produce. Times are seconds.

import type { LockDetail } from "@/lib/contract";
import { replayTraced, type TracedReplay } from "./replay-traced";
import type { ClientConnection, RecordedCall, Words } from "./traced-recording";

export interface ScriptedClient {
  /** @param inner the commands that a script runs */
  send(at: number, command: Words, ...inner: Words[]): void;
  close(at: number): void;
}

interface Options extends Omit<Parameters<typeof replayTraced>[1], "addresses"> {
  /** The lock whose page is read, and at which times. */
  readonly read?: readonly [resource: string, ...times: number[]];
}

export interface Played extends TracedReplay {
  readonly pages: readonly LockDetail[];
  /** As "warning stuck", for each issue at that time. */
  issuesAt(at: number): string[];
}

export class Script {
  readonly #connections: ClientConnection[] = [];
  readonly #calls: RecordedCall[] = [];
  readonly #keys: readonly string[];

  constructor(...keys: string[]) {
    this.#keys = keys;
  }

  connect(host: number, at: number = -60): ScriptedClient {
    const connection = { host, pid: host, name: "", openedAtMs: 1000 * at, closedAtMs: null as number | null };
    const index = this.#connections.push(connection) - 1;
    return {
      send: (at, ...commands) => void this.#calls.push([Math.round(1000 * at), index, ...commands]),
      close(at) {
        connection.closedAtMs = 1000 * at;
      },
    };
  }

  async play(seconds: number, { read: [resource, ...times] = [""], ...settings }: Options = {}): Promise<Played> {
    const pages: LockDetail[] = [];
    let second = 0;
    const recording = {
      startedAt: Date.UTC(2026, 0, 1),
      durationMs: 1000 * seconds,
      healthyMs: 0,
      subjects: { script: { keys: Object.fromEntries(this.#keys.map((key) => [key, key])), log: [] } },
      connections: this.#connections,
      calls: this.#calls.toSorted((a, b) => a[0] - b[0]),
    };
    const replay = await replayTraced(recording, {
      ...settings,
      addresses: "own",
      async onSample(at, inventory, simulation) {
        await settings.onSample?.(at, inventory, simulation);
        second += 1;
        if (times.includes(second)) pages.push(await simulation.clock.until(inventory.lookup.detail(resource)));
      },
    });
    const issuesAt = (at: number): string[] =>
      replay.samples[at - 1]?.issues.map(({ severity, kind }) => `${severity} ${kind}`) ?? [];
    return { ...replay, pages, issuesAt };
  }
}

export function every(step: number, from: number, until: number, act: (at: number, index: number) => void): void {
  for (let index = 0; from + index * step < until; index += 1) act(from + index * step, index);
}

/** The commands of one of Redisson's threads on an `RLock`. */
export function redissonThread(client: ScriptedClient, key: string, token: string) {
  const call = (name: string, ...keys: string[]): Words => [
    "evalsha",
    name,
    `${1 + keys.length}`,
    key,
    ...keys,
    "30000",
    token,
  ];
  const unlock = call("unlock", `redisson_lock__channel:{${key}}`, `redisson_unlock_latch:{${key}}:1`);
  const [exists, isOwn, expire]: [Words, Words, Words] = [
    ["exists", key],
    ["hexists", key, token],
    ["pexpire", key, "30000"],
  ];
  const add = (entries: number): Words => ["hincrby", key, token, `${entries}`];
  return {
    lock: (at: number) => client.send(at, call("lock"), exists, add(1), expire),
    enter: (at: number) => client.send(at, call("lock"), exists, isOwn, add(1), expire),
    leave: (at: number) => client.send(at, unlock, isOwn, add(-1), expire),
    unlock: (at: number) => client.send(at, unlock, isOwn, add(-1), ["del", key]),
    renew: (at: number) => client.send(at, call("renew"), isOwn, expire),
    refused: (at: number) => client.send(at, call("lock"), exists, isOwn, ["pttl", key]),
    subscribe: (at: number) => client.send(at, ["subscribe", `redisson_lock__channel:{${key}}`]),
  };
}
