import {
  type AcquireAnswer,
  acquire as acquireAction,
  bootstrap as bootstrapAction,
  extend,
  forceExpire,
  release,
  revoke,
} from "@/lib/api/actions";
import { type LockState, locksQuerySchema } from "@/lib/contract";
import { inputOf } from "../../support/fakes/action-input";
import type { TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";
import type { Stage } from "./stage";

/** Tries one thing. Rejects with what went wrong. */
export type Step = (stage: Stage) => Promise<void>;

const TTL_MS = 30_000;
const LONGER_MS = 60_000;

/** As many clients write it: 40 hexadecimal digits. */
const TOKEN = "0123456789".repeat(4);

/** What an operator does with locks all day, and the restart that must not cost one. */
export const MAIN_JOB = {
  "live list": async ({ servers, console }) => {
    const listed = () => listedLock(console, "orders:listed");
    await everywhere(servers, (client) => client.set("orders:listed", TOKEN, "PX", LONGER_MS));
    await until(async () => (await listed())?.verdict === "held", "the lock to be listed as held");
    const modes = console.cluster.inventory.progress.scan().nodes.map(({ mode, modeReason }) => modeReason ?? mode);
    same(modes, ["tracking", "tracking", "tracking"], "how changes are learnt");
    await everywhere(servers, (client) => client.del("orders:listed"));
    await until(async () => (await listed()) === undefined, "the released lock to leave the list");
  },
  acquire: async (stage) => {
    const { token } = await acquired(stage, "orders:acquired");
    same(await valuesOf(stage, "orders:acquired"), [token, token, token], "the keys");
    const { outcome } = await acquire(stage, "orders:acquired");
    same(outcome, "not_acquired", "a second acquire");
  },
  extend: async (stage) => {
    const { token } = await acquired(stage, "orders:extended");
    const input = inputOf({ resource: "orders:extended" }, { token, ttlMs: LONGER_MS });
    const { outcome } = await extend.run(input, stage.console);
    same(outcome, "extended", "the outcome");
    const times = await everywhere(stage.servers, (client) => client.pttl("orders:extended"));
    if (Math.min(...times) <= TTL_MS) throw new Error(`the keys still end in ${times.join(", ")} ms`);
  },
  release: async (stage) => {
    const { token } = await acquired(stage, "orders:released");
    const { outcome } = await release.run(inputOf({ resource: "orders:released" }, { token }), stage.console);
    same(outcome, "released", "the outcome");
    same(await valuesOf(stage, "orders:released"), [null, null, null], "the keys");
  },
  "force-expire": async (stage) => {
    await everywhere(stage.servers, (client) => client.set("orders:forced", TOKEN, "PX", LONGER_MS));
    await forced(stage, "orders:forced");
    same(await valuesOf(stage, "orders:forced"), [null, null, null], "the keys");
  },
  revoke: async (stage) => {
    const { token, fingerprint } = await acquired(stage, "orders:revoked");
    const resource = "orders:revoked";
    const taking = inputOf({ resource }, { fingerprint, reason: "a test", dryRun: false });
    same((await revoke.run(taking, stage.console)).outcome, "revoked", "the outcome");
    const extending = inputOf({ resource }, { token, ttlMs: TTL_MS });
    same((await extend.run(extending, stage.console)).outcome, "lost", "an extension");
    same((await acquire(stage, "orders:revoked")).outcome, "not_acquired", "an acquire before its end");
  },
  "restart under the guard": async (stage) => {
    const [first] = stage.servers;
    await acquired(stage, "orders:kept");
    await first?.restart();
    const condition = () => stage.console.cluster.status().nodes[0]?.condition;
    await until(() => condition() === "quarantined", "the node that forgot its votes to be quarantined");
    const { votes } = await acquire(stage, "orders:other");
    same(
      votes.map(({ vote }) => vote),
      ["quarantined", "granted", "granted"],
      "the votes after it",
    );
    // A bootstrap is refused while a lock lacks its key on the restarted node.
    await everywhere(stage.servers, async (client) => client.del("none", ...(await client.keys("orders:*"))));
    // Until the console has read the restarted node, a deleted lock may be one that its holder is about to reclaim.
    const { inventory } = stage.console.cluster;
    await until(async () => (await inventory.listUnprotected()).length === 0, "the deleted locks to end");
    await bootstrap(stage);
  },
} satisfies Readonly<Record<string, Step>>;

/** Lets every node vote: fresh masters wait under the guard. */
export async function bootstrap({ console }: Stage): Promise<void> {
  await bootstrapAction.run(inputOf({}, { reason: "a test" }), console);
  await until(() => console.cluster.status().voting === 3, "every node to vote");
}

/** Acquires a lock as the console. */
export function acquire({ console }: Stage, resource: string, more: object = {}): Promise<AcquireAnswer> {
  const body = { resources: [resource], ttlMs: TTL_MS, waitMs: 0, keepAlive: false, fencing: false, ...more };
  return acquireAction.run(inputOf({}, body), console);
}

/** As `acquire`. @throws Error when it is refused */
export async function acquired(
  stage: Stage,
  resource: string,
  more?: object,
): Promise<NonNullable<AcquireAnswer["lock"]>> {
  const { lock, reason } = await acquire(stage, resource, more);
  if (lock === null) throw new Error(`${resource} was not acquired: ${reason}`);
  return lock;
}

/** Force-expires the lock that stands there. */
export async function forced({ console }: Stage, resource: string): Promise<void> {
  const { holder } = await console.cluster.inventory.lookup.detail(resource);
  const body = { fingerprint: holder?.fingerprint ?? "", reason: "a test", dryRun: false };
  const { holdId } = await forceExpire.run(inputOf({ resource }, { ...body, dryRun: true }), console);
  const { outcome } = await forceExpire.run(inputOf({ resource }, { ...body, holdId }), console);
  same(outcome, "expired", `the outcome for ${resource}`);
}

/** Runs a command of the test's own on every server. */
export function everywhere<Result>(
  servers: readonly TestServer[],
  write: (client: TestServer["client"]) => Promise<Result>,
): Promise<Result[]> {
  return Promise.all(servers.map(({ client }) => write(client)));
}

/** @throws Error that names both when they differ */
export function same(actual: unknown, expected: unknown, what: string): void {
  const [is, should] = [actual, expected].map((value) => JSON.stringify(value));
  if (is !== should) throw new Error(`${what}: ${is}, not ${should}`);
}

function valuesOf({ servers }: Stage, resource: string): Promise<(string | null)[]> {
  return everywhere(servers, (client) => client.get(resource));
}

async function listedLock(console: Stage["console"], resource: string): Promise<LockState | undefined> {
  const { locks } = await console.cluster.inventory.list(locksQuerySchema.parse({}));
  return locks.find((lock) => lock.resource === resource);
}
