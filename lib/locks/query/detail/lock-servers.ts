// Reads one lock's key on the servers behind its nodes, where their state leaves open what they have.

import { isKeepingUp, isOtherPrimary, type LockServers, type LockState, type Server } from "@/lib/contract";
import { sleep } from "@/lib/engine/core";
import { type KeyOnServer, type KeyReading, toKeySample } from "@/lib/masters";
import { hasOlderReplicas, type LockOnGroup, listLockFindings } from "../../diagnose/servers/lock-findings";
import type { AssessedGroup, NodeServers } from "../../diagnose/servers/node-servers";
import { hasStartedEmpty } from "../../observe/servers/replacement";
import type { Sources } from "../../observe/sources";

/** A replica that keeps up has the primary's writes after this time. */
const SECOND_READING_MS = 100;

interface Setup extends Pick<Sources, "masters" | "layouts" | "clock"> {
  readonly servers: NodeServers;
  /** Whether a hold of the lock is known. It then says more than the start of a server. */
  readonly hasHolds: boolean;
}

/**
 * @param readsKeys false uses only what is known already, and so sends nothing and waits for nothing
 * @returns undefined if no node has more than one server, and there is nothing to say
 */
export async function readLockServers(
  setup: Setup,
  lock: LockState,
  readsKeys: boolean,
): Promise<LockServers | undefined> {
  // Another shard's outage can stop the whole Redis Cluster.
  const isUnread = lock.nodes.some(({ reading }) => reading === "unknown");
  const isConcerned = ({ reading, group }: AssessedGroup): boolean =>
    (reading.shard?.covers(lock.resource) ?? true) ||
    (isUnread && group.findings.some(({ kind }) => kind === "no_failover"));
  const own = setup.servers.assess().filter(isConcerned);
  const reading = own.map(async (assessed) => {
    const { master, group } = assessed;
    const state = lock.nodes.find(({ node }) => node === master.id)?.reading ?? "unknown";
    const uptimeMs = group.servers[0]?.uptimeMs;
    const status = master.status();
    const isNews = !setup.hasHolds || hasOlderReplicas(group.servers);
    const isEmpty =
      isNews && own.length === 1 && group.slots === undefined && !group.hasFormerId && hasStartedEmpty(status);
    return {
      ...group,
      node: master.id,
      hasKey: state === "unknown" ? null : state !== "free",
      emptySince: isEmpty && uptimeMs !== undefined ? lock.readAt - uptimeMs : undefined,
      lockedReplicas: [],
      ...(readsKeys && (await readKeys(setup, assessed, lock.resource))),
    };
  });
  const groups = await Promise.all(reading);
  const longestTtlMs = Math.max(lock.fullMs ?? 0, ...lock.nodes.map(({ remainingMs }) => remainingMs ?? 0));
  const findings = listLockFindings(groups, lock.readAt, longestTtlMs);
  const shown = groups.flatMap(({ node, servers }) => (servers.length > 1 ? { node, servers } : []));
  return shown.length + findings.length === 0 ? undefined : { groups: shown, findings };
}

async function readKeys(
  setup: Setup,
  { master, group }: AssessedGroup,
  resource: string,
): Promise<Pick<LockOnGroup, "servers" | "lockedReplicas">> {
  const read = async (address: string): Promise<KeyOnServer | null> => {
    const configured = setup.masters.find((each) => each.address === address);
    const answer = await configured?.read([resource], { isRequested: true });
    if (answer === undefined) return (await master.replication?.readKey(address, resource)) ?? null;
    const key = answer.kind === "readings" ? answer.readings[0] : undefined;
    const offset = configured?.status().counters?.replicationOffset ?? null;
    return key === undefined || key.type === "unknown" ? null : { key, offset };
  };
  const readPrimary = async (): Promise<KeyReading | undefined> => {
    const answer = await master.read([resource], { isRequested: true });
    return answer.kind === "readings" && answer.readings[0]?.type !== "unknown" ? answer.readings[0] : undefined;
  };
  const lockedReplicas: string[] = [];
  const addKey = async (server: Server): Promise<Server> => {
    // A replica that keeps up and accepts no writes has what the primary has.
    const mayDiffer =
      isOtherPrimary(server) || (server.sync !== undefined && (server.isWritable || !isKeepingUp(server)));
    const first =
      mayDiffer && server.problem === undefined && group.slots === undefined ? await read(server.address) : null;
    if (first === null) return server;
    if (first.key.type === "none") return { ...server, key: { value: "none", remainingMs: null } };
    const primary = await readPrimary();
    if (primary === undefined) return server;
    const value = hasSameOwner(setup, first.key, primary) ? "same" : "other";
    if (value === "other" && server.isWritable && isKeepingUp(server)) {
      const offset = (await master.probe()).counters?.replicationOffset ?? Number.POSITIVE_INFINITY;
      await sleep(setup.clock, SECOND_READING_MS);
      await setup.masters.find((each) => each.address === server.address)?.probe();
      const [second, later] = [await read(server.address), await readPrimary()];
      // The replica has received everything up to the primary's reading, and has kept a key that the primary lacks.
      const isCurrent = second !== null && (second.offset ?? 0) >= offset && hasSameOwner(setup, second.key, first.key);
      if (isCurrent && later && !hasSameOwner(setup, second.key, later) && isSameEnd(first.key, second.key))
        lockedReplicas.push(server.address);
    }
    const { remainingMs } = first.key;
    return { ...server, key: { value, remainingMs: remainingMs && Math.max(0, Math.round(remainingMs)) } };
  };
  return { servers: await Promise.all(group.servers.map(addKey)), lockedReplicas };
}

function hasSameOwner({ layouts }: Setup, one: KeyReading, other: KeyReading): boolean {
  const findOwner = (key: KeyReading) => layouts.identify(toKeySample(key, Date.now()))?.owner ?? key.value;
  return one.type === other.type && findOwner(one) === findOwner(other);
}

/** A later hold with the same value would have more time left. */
function isSameEnd(first: KeyReading, second: KeyReading): boolean {
  return (
    (second.remainingMs ?? 0) <= (first.remainingMs ?? 0) - (first.remainingMs === null ? 0 : SECOND_READING_MS / 2)
  );
}
