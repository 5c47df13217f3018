import { afterAll, beforeAll, expect } from "vitest";
import type * as z from "zod";
import {
  acquireAnswerSchema,
  extendAnswerSchema,
  forceExpireAnswerSchema,
  releaseAnswerSchema,
  revokeAnswerSchema,
} from "@/lib/api/actions";
import { clusterSchema, lockDetailSchema, lockListSchema } from "@/lib/contract";
import { Link } from "../servers/link";
import { startRedisServers, type TestServers } from "../servers/redis-server";
import { until } from "../until";
import { callApi, dataOf } from "./api";
import { startConsoleForFile } from "./api-console";

/** How far away a node is, milliseconds in each direction. */
export interface Distance {
  readonly ms: number;
  /** Each piece is up to so much earlier or later. */
  readonly jitterMs?: number;
}

/** A console with the default settings whose nodes a, b, c, … are that far away. */
export function farConsole(distances: readonly Distance[]) {
  const links: Link[] = [];
  let started: TestServers;
  const cluster = () => dataOf(callApi("cluster"), clusterSchema);

  afterAll(async () => {
    for (const link of links) link.close();
    await started.stop();
  });
  startConsoleForFile(async (env) => {
    started = await startRedisServers(distances.length);
    for (const [index, { ms, jitterMs }] of distances.entries()) {
      const link = await Link.start(started.servers[index]?.port ?? 0);
      link.delay(ms, jitterMs);
      links.push(link);
    }
    delete env.REDLOCK_NODE_TIMEOUT_MS;
    env.REDLOCK_NODES = links.map(({ url }, index) => `${url}#${"abcdefg"[index]}`).join(",");
  });
  beforeAll(() =>
    until(async () => {
      const { voting, reading } = await cluster();
      return voting === distances.length && reading.complete;
    }, "all nodes to vote and to be read"),
  );
  return { cluster, links, servers: () => started.servers };
}

/** What an operator does all day, at a distance: every page and action agrees, and no node misses a vote. */
export async function doMainJob(cluster: () => Promise<z.output<typeof clusterSchema>>): Promise<void> {
  const { n, voting, reading, nodes } = await cluster();
  expect({ voting, isComplete: reading.complete }).toEqual({ voting: n, isComplete: true });
  expect(nodes.flatMap(({ faults }) => faults)).toEqual([]);

  const act = (resource: string, verb: string, body: object) =>
    callApi(`locks/${resource}/${verb}`, { method: "POST", body });
  const take = async (resource: string) => {
    const body = { resources: [resource], ttlMs: 30_000 };
    const { votes, lock } = await dataOf(callApi("locks", { method: "POST", body }), acquireAnswerSchema);
    expect(votes.map(({ vote }) => vote)).toEqual(Array(n).fill("granted"));
    const { verdict, votes: seen } = await dataOf(callApi(`locks/${resource}`), lockDetailSchema);
    expect({ verdict, seen }).toEqual({ verdict: "held", seen: n });
    return { token: lock?.token ?? "", fingerprint: lock?.fingerprint ?? "" };
  };
  const { token } = await take("kept");
  const extended = await dataOf(act("kept", "extend", { token, ttlMs: 60_000 }), extendAnswerSchema);
  expect(extended.votes.map(({ vote }) => vote)).toEqual(Array(n).fill("extended"));
  const { locks } = await dataOf(callApi("locks"), lockListSchema);
  expect(locks).toMatchObject([{ resource: "kept", verdict: "held", votes: n }]);
  const released = await dataOf(act("kept", "release", { token }), releaseAnswerSchema);
  expect(released.votes.map(({ vote }) => vote)).toEqual(Array(n).fill("released"));

  const revoked = await take("revoked");
  const seen = { fingerprint: revoked.fingerprint, reason: "stuck" };
  const revocation = await dataOf(act("revoked", "revoke", seen), revokeAnswerSchema);
  expect(revocation.nodes.map(({ result }) => result)).toEqual(Array(n).fill("revoked"));
  const { fingerprint } = await take("forced");
  const forced = await dataOf(act("forced", "force-expire", { fingerprint, reason: "stuck" }), forceExpireAnswerSchema);
  expect(forced.nodes.map(({ result }) => result)).toEqual(Array(n).fill("deleted"));
  expect((await dataOf(callApi("locks/forced"), lockDetailSchema)).verdict).toBe("free");
}
