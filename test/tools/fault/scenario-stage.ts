import { basename, join } from "node:path";
import type { ShimBuild } from "@/lib/embedded";
import { Guard, membersOf, Redlock } from "@/lib/engine/redis";
import { nowMs } from "@/lib/lab";
import { createMasters } from "@/lib/masters";
import { Link } from "../../support/servers/link";
import { until } from "../../support/until";
import { type ClientKind, type ClientOptions, createClient, type LockClient } from "./clients";
import { startFaultNodes } from "./fault-nodes";
import { type Holder, startHolder } from "./holder-process";
import { ONE_TRY, type Scenario, type ScenarioOutcome, type Stage } from "./scenario";
import { acquireSoon, settledWithin, unblock } from "./scenario-steps";

/** No scenario takes so long, also on a busy machine. */
const PLAYED_WITHIN_MS = 60_000;

const CONNECTED_WITHIN_MS = 5000;
const REFUSED_WITHIN_MS = 500;
const BOOTSTRAP_TIMEOUT_MS = 5000;
const HOLDER_RETRIES = 20;

/** What every play of one run shares. */
export interface PlaySetup {
  readonly nodeTimeoutMs: number;
  /** Folder with the project's package.json. */
  readonly root: string;
  /** The bundled holder. */
  readonly holder: string;
  /** Null when no scenario of the run needs it. */
  readonly shim: ShimBuild | null;
  /** A client was given a lock. */
  onGrant(): void;
}

/**
 * Plays one scenario with one client on nodes of its own, and leaves nothing behind. Never rejects.
 *
 * @param folder for the data of the nodes; not yet there
 */
export async function play(
  scenario: Scenario,
  kind: ClientKind,
  { folder, ...setup }: PlaySetup & { readonly folder: string },
): Promise<ScenarioOutcome> {
  if (scenario.needsShim && setup.shim?.kind !== "built") {
    return { kind: "not_available", note: setup.shim?.reason ?? "no shim was built" };
  }
  const ends: (() => void | Promise<void>)[] = [];
  try {
    const playing = setTheStage({ ...setup, scenario, kind, folder }, ends).then((stage) => scenario.play(stage));
    const settled = await settledWithin(playing, PLAYED_WITHIN_MS);
    if (settled === null) return { kind: "broken", note: `not over in ${PLAYED_WITHIN_MS} ms` };
    return settled.kind === "fulfilled" ? settled.value : { kind: "broken", note: settled.reason };
  } finally {
    // The nodes were started first and end last.
    for (const end of ends.reverse()) await end();
  }
}

async function setTheStage(
  cast: PlaySetup & { readonly scenario: Scenario; readonly kind: ClientKind; readonly folder: string },
  ends: (() => void | Promise<void>)[],
): Promise<Stage> {
  const { scenario, kind, onGrant, shim } = cast;
  const playShim = scenario.needsShim && shim?.kind === "built" ? shimOf(shim, basename(cast.folder)) : null;
  const { nodes, stop } = await startFaultNodes(
    scenario.membership ?? 5,
    join(cast.folder, "nodes"),
    playShim,
    scenario.serverArgs,
  );
  ends.push(stop);
  const [links, rivalLinks] = await Promise.all([linksTo(nodes, ends), linksTo(nodes, ends)]);
  const addresses = nodes.map(({ server }) => server.url);
  const optionsFor = (urls: readonly string[], members = urls): ClientOptions => ({
    ...ONE_TRY,
    ...{ kind, urls, nodeTimeoutMs: cast.nodeTimeoutMs, root: cast.root },
    guard: { members: membersOf(members), maxTtlMs: scenario.ttlMs },
  });
  const open = (options: ClientOptions): LockClient => {
    const client = createClient(options);
    ends.push(() => client.disconnect());
    return counted(client, onGrant);
  };
  if (kind === "engine-full") await bootstrap(addresses, scenario.ttlMs);
  if (kind === "engine") await takeFirstLock(addresses);
  const urlsOf = (of: readonly Link[]): readonly string[] => of.map(({ url }) => url);
  const a = open({ ...optionsFor(urlsOf(links), addresses), ...scenario.a });
  const b = open(optionsFor(urlsOf(rivalLinks), addresses));
  // Connected, and its scripts known to every node: a scenario is about its fault and nothing else.
  const withinMs = scenario.isRefusalExpected === true ? REFUSED_WITHIN_MS : CONNECTED_WITHIN_MS;
  for (const client of [a, b]) await warmUp(client, nodes, withinMs);
  await unblock(nodes);
  return {
    ...{ a, b, links, rivalLinks, nodes, ttlMs: scenario.ttlMs },
    async open(list, { kind: other = kind, isFirst = false } = {}) {
      if (isFirst && other === "engine-full") await bootstrap(list, scenario.ttlMs);
      return open({ ...optionsFor(list), kind: other });
    },
    async startHolder(way): Promise<Holder> {
      const client = { ...optionsFor(addresses), retryCount: HOLDER_RETRIES };
      const holder = startHolder(cast.holder, { client, way, ttlMs: scenario.ttlMs });
      ends.push(() => holder.kill());
      return holder;
    },
  };
}

/** A majority is enough for a lock, and the slower nodes may not have been sent its scripts yet: then once more. */
async function warmUp(client: LockClient, nodes: Stage["nodes"], withinMs: number): Promise<void> {
  const end = nowMs() + withinMs;
  do {
    const lock = await acquireSoon(client, 1000, end - nowMs());
    if (lock === null) return;
    await lock.release();
  } while (!(await knowTheSame(nodes)) && nowMs() < end);
}

/** Whether every server has as many scripts as the others. */
async function knowTheSame(nodes: Stage["nodes"]): Promise<boolean> {
  const memory = await Promise.all(nodes.map(({ server }) => server.client.info("memory")));
  return new Set(memory.map((text) => /number_of_cached_scripts:\d+/.exec(text)?.[0])).size === 1;
}

type BuiltShim = Extract<ShimBuild, { readonly kind: "built" }>;

/** With control files of this play: others run at the same time. */
function shimOf({ forServer }: BuiltShim, playName: string): BuiltShim {
  return { kind: "built", forServer: (name) => forServer(`${playName}-${name}`) };
}

async function linksTo(nodes: Stage["nodes"], ends: (() => void | Promise<void>)[]): Promise<readonly Link[]> {
  const links = await Promise.all(nodes.map(({ server }) => Link.start(server.port)));
  ends.push(() => {
    for (const link of links) link.close();
  });
  return links;
}

/** What an operator does before the first use: no lock can be held on nodes that were just started. */
async function bootstrap(list: readonly string[], maxTtlMs: number): Promise<void> {
  const guard = new Guard({ mode: "full", members: membersOf(list), maxTtlMs });
  const masters = createMasters(list, { nodeTimeoutMs: BOOTSTRAP_TIMEOUT_MS, probeEveryMs: 0, guard });
  try {
    for (const master of masters) {
      // On a busy machine the first connection may fail.
      const isDone = async (): Promise<boolean> => (await master.bootstrap()).kind === "done";
      await until(isDone, `${master.id} to be bootstrapped`);
    }
  } finally {
    for (const master of masters) await master.close();
  }
}

/**
 * The nodes' first lock, by a client that waits for all of them. To the default guard, a new node that is too slow for
 * the first use has lost its keys, and on a busy machine that would be a second fault in every scenario.
 */
async function takeFirstLock(list: readonly string[]): Promise<void> {
  const redlock = new Redlock(list, { nodeTimeoutMs: BOOTSTRAP_TIMEOUT_MS });
  try {
    await until(() => redlock.status().every(({ isVoting }) => isVoting), "the nodes to be connected");
    const lock = await redlock.acquire(["fault:first"], PLAYED_WITHIN_MS);
    await (await lock.release()).settled();
  } finally {
    await redlock.quit();
  }
}

function counted(client: LockClient, onGrant: () => void): LockClient {
  return {
    ...client,
    async acquire(resource, ttlMs) {
      const lock = await client.acquire(resource, ttlMs);
      onGrant();
      return lock;
    },
  };
}
