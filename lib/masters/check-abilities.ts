// Finds out what a console can do on a server, by doing it with the console's own code on keys that do not exist.

import { randomUUID } from "node:crypto";
import { Guard, Rights, type Send, withinLimit } from "@/lib/engine/redis/node-api";
import { createMasters } from "./create-masters";
import { prefixesOf } from "./layouts";
import type { Master } from "./master";
import type { MasterNode } from "./master-node";

const STEP_MS_MAX = 5000;
const PATTERNS_MAX = 20;
const ADDRESS = /^([\w.-]{1,253}|\[[\da-f:.]{2,45}\]):\d{1,5}$/i;

export interface IntendedUse {
  readonly keyPatterns: readonly string[] | null;
  readonly readOnly: boolean;
}

/**
 * What the console's user can do on a server. A `can…` field is null if it was not tried or the server did not reply.
 */
export interface Abilities {
  /** False for a Redis Cluster with a shard that cannot be read. */
  readonly reachesShards: boolean;
  /** The announced addresses of the shards to which no connection could be opened. */
  readonly unreachableShards?: readonly string[];
  readonly canList: boolean | null;
  /** Whether it may read the keys that the patterns match. */
  readonly canRead: boolean | null;
  readonly canTrack: boolean | null;
  /** Set if the server does not bound what it buffers for a tracking connection. */
  readonly bufferWarning?: string | null;
  /** Whether it may revoke and force-expire locks. */
  readonly canFree: boolean | null;
}

/** @param send on an open connection to `url` */
export async function checkAbilities(url: string, send: Send, use: IntendedUse): Promise<Abilities> {
  const guard = new Guard({ mode: "off", maxTtlMs: 0, members: [], isReadOnly: true });
  const [master] = createMasters([url], { guard, probeEveryMs: 0, nodeTimeoutMs: STEP_MS_MAX }) as [MasterNode];
  try {
    await withinLimit(master.whenTried(), STEP_MS_MAX);
    if (master.listGaps()?.length)
      return {
        reachesShards: false,
        unreachableShards: listUnreachableShards(master),
        canList: null,
        canRead: null,
        canTrack: null,
        canFree: null,
      };
    const keys = listAbsentKeys(use.keyPatterns ?? ["*"]);
    const [page, reading, tracking] = await Promise.all([
      master.scan({ cursor: "0", match: randomUUID(), count: 1 }),
      master.read(keys),
      checkTracking(master, prefixesOf(use.keyPatterns ?? [])),
    ]);
    const canList = page.kind === "page" || judgeFault(page);
    const canRead =
      reading.kind === "readings" ? reading.readings.every(({ type }) => type !== "unknown") : judgeFault(reading);
    const canFree = use.readOnly || !canRead || keys.length === 0 ? null : await checkFreeing(master, send, keys);
    return { reachesShards: true, canList, canRead, ...tracking, canFree };
  } finally {
    await master.close();
  }
}

/** The peer may be any service, so only text in the form of an address is passed on. */
function listUnreachableShards(master: MasterNode): string[] {
  const addresses = master.listGaps()?.flatMap(({ unreachableAddress }) => unreachableAddress ?? []) ?? [];
  return addresses.filter((address) => ADDRESS.test(address)).sort();
}

/**
 * Checks whether `CLIENT TRACKING` works by opening a change feed and closing it again. As a side effect, the node's
 * status gets the buffer warning too.
 */
export function checkTracking(
  master: Master,
  prefixes: readonly string[],
): Promise<Pick<Abilities, "canTrack" | "bufferWarning">> {
  return new Promise((resolve) => {
    let bufferWarning: string | null = null;
    const finish = (canTrack: boolean | null): void => {
      clearTimeout(timer);
      void feed.close().then(() => resolve({ canTrack, bufferWarning }));
    };
    const timer = setTimeout(() => finish(null), STEP_MS_MAX);
    const feed = master.follow(prefixes, {
      armed: () => void feed.fence().then((isAnswered) => finish(isAnswered || null)),
      bufferChecked: (warning) => {
        bufferWarning = warning;
      },
      changed: () => {},
      lost: (_, isRefused) => isRefused && finish(false),
    });
  });
}

async function checkFreeing(master: MasterNode, send: Send, keys: readonly string[]): Promise<boolean | null> {
  const rights = new Rights({ isFull: false, isReadOnly: false });
  const empty = Buffer.alloc(0);
  const [, ...answers] = await Promise.all([
    rights.check(send),
    ...keys.map((key) => master.compareAndSwap(key, empty, empty)),
  ]);
  const fault = answers.find(({ kind }) => kind !== "gone");
  return fault === undefined ? !rights.unavailable.includes("del") : judgeFault(fault);
}

/**
 * Makes up a key name that does not exist for each pattern that has a `*` and no other wildcard. The names match the
 * patterns because an ACL can limit a user to those keys.
 */
function listAbsentKeys(patterns: readonly string[]): string[] {
  return patterns
    .filter((pattern) => pattern.includes("*") && !/[?[\\]/.test(pattern))
    .slice(0, PATTERNS_MAX)
    .map((pattern) => pattern.replaceAll("*", `redlock-test-${randomUUID()}`));
}

/** Returns false for an error reply, and null (unknown) for any other fault, such as a timeout. */
function judgeFault({ kind }: { readonly kind: string }): false | null {
  return kind === "error" ? false : null;
}
