// The requests of an action to one simulated node, and what they really read and changed.

import { sleep } from "@/lib/engine/core";
import type { ChangeAnswer, Master } from "@/lib/masters";
import { changeKey, findSender } from "@/lib/masters/change-key";
import type { Route } from "@/lib/masters/read-server";
import type { SimulatedMaster } from "../simulated-master";
import { readTrueKey, type TrueKey } from "./truth";
import type { World } from "./world";

const DOWN = { kind: "unreachable", reason: "connection refused" } as const;

/** `change` is the script that deletes or replaces a key, with its `EXEC` if it has one. */
export type RequestKind = "read" | "expiry" | "watch" | "multi" | "change";

/** Why a request got no reply. `closed` and `timeout` do not say whether the node ran it. */
export type Failure = "refused" | "closed" | "timeout";

/** Takes a request to a node, which executes it with `run`. Resolves when the reply is back, or has failed. */
export type Network = (master: SimulatedMaster, kind: RequestKind, run: () => void) => Promise<Failure | null>;

/** Where a node's new connections lead. The connections for reading and tracking stay with its server. */
export interface Routing {
  /** The node's name leads to this server, on which a live holder has the same key. */
  readonly movedTo?: SimulatedMaster;
  /** The connection for changes was replaced after the name had moved. */
  readonly hasReconnected?: boolean;
  /** The server has reached `maxclients`. */
  readonly isFull?: boolean;
}

/** What the requests of one action did. */
export interface KeyLog {
  /** The keys whose value it read. A reading of the expiry alone does not say whose key it is. */
  readonly read: TrueKey[];
  readonly changed: (TrueKey & { readonly changedAt: number })[];
  /** The changes that it sent without `WATCH`. */
  readonly unguarded: { readonly node: string; readonly sentAt: number }[];
  /** The keys that it changed on a server that it had not read. */
  readonly misdirected: TrueKey[];
  /** The nodes on which a request failed, and those that were sent a change and did not reply. */
  readonly failed: string[];
  readonly unanswered: string[];
}

export function createKeyLog(): KeyLog {
  return { read: [], changed: [], unguarded: [], misdirected: [], failed: [], unanswered: [] };
}

/** Requests other than readings take a moment to arrive, so that a lock can change during an action. */
export function createNetwork({ simulation }: World, pickDelayMs: () => number): Network {
  return async (master, kind, run) => {
    if (kind !== "read") await sleep(simulation.clock, pickDelayMs() + (master.status().roundTripMs ?? 0));
    if (!master.isReachable) return "refused";
    run();
    return null;
  };
}

interface Change {
  readonly lock: string;
  readonly value: unknown;
  readonly expiresAt: readonly number[] | undefined;
  readonly isUntouched: ((isGuarded: boolean) => Promise<boolean>) | undefined;
  readonly apply: (server: SimulatedMaster) => void;
}

export function connect(world: World, master: SimulatedMaster, network: Network, log: KeyLog): Master {
  const toNodeTime = ({ expiresAt }: TrueKey): number =>
    Number.isFinite(expiresAt) ? Math.round(world.simulation.trueTime() - world.now + expiresAt) : -1;

  async function request<Reply>(kind: RequestKind, run: () => Reply): Promise<{ reply: Reply } | Failure> {
    let reply: Reply | undefined;
    const failure = await network(master, kind, () => {
      reply = run();
    });
    if (failure !== null) log.failed.push(master.id);
    return failure ?? { reply: reply as Reply };
  }

  function listRoutes(): Route<SimulatedMaster>[] {
    const { movedTo = master, hasReconnected } = world.findRouting(master.id);
    return [hasReconnected ? movedTo : master, master].map((sender) => ({ serverId: identify(sender), sender }));
  }

  function compareAndChange(server: SimulatedMaster, { lock, value, expiresAt, apply }: Change): ChangeAnswer {
    const key = readTrueKey(server, lock);
    if (key === null) return { kind: "gone" };
    if (key.value !== value || expiresAt?.some((time) => Math.abs(time - toNodeTime(key)) <= 1) === false)
      return { kind: "changed" };
    if (server === master) log.changed.push({ ...key, changedAt: world.now });
    else log.misdirected.push(key);
    apply(server);
    return { kind: "done" };
  }

  async function sendChange(run: () => ChangeAnswer): Promise<ChangeAnswer> {
    const sent = await request("change", run);
    if (typeof sent === "object") return sent.reply;
    if (sent === "refused") return DOWN;
    log.unanswered.push(master.id);
    return sent === "timeout"
      ? { kind: sent }
      : { kind: "unreachable", reason: "connection closed", isReplyLost: true };
  }

  async function change(wanted: Change): Promise<ChangeAnswer> {
    const answer = await changeKey<SimulatedMaster, ChangeAnswer>({
      server: identify(master),
      isUntouched: wanted.isUntouched,
      listRoutes,
      async sendGuarded(isAccepted, isUntouched) {
        const { movedTo: server = master, isFull } = world.findRouting(master.id);
        return isFull || !isAccepted(server.runId) ? null : changeGuarded(server, wanted, isUntouched);
      },
      send(server) {
        log.unguarded.push({ node: master.id, sentAt: world.now });
        return sendChange(() => compareAndChange(server, wanted));
      },
    });
    if (answer.kind === "touched") return { kind: "changed" };
    return answer.kind === "no_route" ? DOWN : answer;
  }

  async function changeGuarded(
    server: SimulatedMaster,
    wanted: Change,
    isUntouched: () => Promise<boolean>,
  ): Promise<ChangeAnswer> {
    const { lock } = wanted;
    // Each write makes a new object. The count notices a key that came and went.
    const countWrites = () => world.truth.writes.get(lock)?.filter(({ node }) => node === server.id).length;
    const watch = await request("watch", () => ({
      key: server.getKey(lock),
      writes: countWrites(),
      stoppedAt: server.stoppedAt,
    }));
    if (typeof watch === "string") return DOWN;
    if (!(await isUntouched())) return { kind: "changed" };
    const { key, writes, stoppedAt } = watch.reply;
    const isConnected = (): boolean => server.stoppedAt === stoppedAt;
    if (typeof (await request("multi", () => null)) === "string" || !isConnected()) return DOWN;
    return sendChange(() => {
      if (!isConnected()) return DOWN;
      return server.getKey(lock) === key && countWrites() === writes
        ? compareAndChange(server, wanted)
        : { kind: "changed" };
    });
  }

  return override(master, {
    async read(resources) {
      const sent = await request("read", () => ({
        keys: resources.flatMap((lock) => readTrueKey(master, lock) ?? []),
        answer: master.read(resources),
      }));
      if (typeof sent === "string") return sent === "timeout" ? { kind: sent } : DOWN;
      log.read.push(...sent.reply.keys);
      return sent.reply.answer;
    },
    async readExpiry(lock) {
      const server = findSender(listRoutes(), identify(master));
      const sent = await request("expiry", () => (server === undefined ? null : readTrueKey(server, lock)));
      return typeof sent === "string" ? null : sent.reply && toNodeTime(sent.reply);
    },
    releaseLock: ({ key: lock, expects: [expected], expiresAt }, isUntouched?: Change["isUntouched"]) =>
      change({
        lock,
        value: expected?.value,
        expiresAt,
        isUntouched,
        apply: (server) => server.delete(lock, "deletion"),
      }),
    compareAndSwap(lock, seen, replacement, expiresAt, isUntouched?: Change["isUntouched"]) {
      const apply = (server: SimulatedMaster) => server.set(lock, replacement.toString(), server.remainingMs(lock));
      return change({ lock, value: seen.toString(), expiresAt, isUntouched, apply });
    },
    writeIfAbsent: (lock, value, ttlMs) =>
      sendChange(() => {
        if (master.getKey(lock) !== undefined) return { kind: "changed" };
        master.set(lock, value.toString(), ttlMs ?? Number.POSITIVE_INFINITY);
        return { kind: "done" };
      }),
    canGuard: () => master.runId !== null,
  } satisfies Partial<Master>);
}

function identify({ runId }: SimulatedMaster) {
  return { runId };
}

/** The masters as a further process has them, with its own channel for the replies of clients. */
export function connectProcess(masters: readonly SimulatedMaster[], replyTo: string): Master[] {
  return masters.map((master) => override(master, { clients: master.channels.connect(replyTo) }));
}

/** The master with some other members. Its own methods use private fields, so they are bound to it. */
function override(master: SimulatedMaster, members: object): Master {
  return new Proxy(master, {
    get(target, name) {
      const member = Reflect.get(members, name) ?? Reflect.get(target, name);
      return typeof member === "function" ? member.bind(target) : member;
    },
  });
}
