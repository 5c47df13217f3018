import { fileURLToPath } from "node:url";
import { beforeAll, describe, expect, test } from "vitest";
import { GET as openapi } from "@/app/api/openapi.json/route";
import { GET as healthz } from "@/app/healthz/route";
import { GET as metrics } from "@/app/metrics/route";
import { GET as readyz } from "@/app/readyz/route";
import { bundleLabClient } from "../../../lib/setup/bundle.mjs";
import { callApi } from "../../support/console/api";
import {
  allVote,
  ask,
  checked,
  contractConsole,
  fault,
  heal,
  setOnOneNode,
  taken,
} from "../../support/console/contract-console";
import { readEvents } from "../../support/console/event-reader";
import { until } from "../../support/until";

// What programs outside this project rely on, row by row: paths, fields, words and codes. A test here changes only together with them.

contractConsole();

const TEXT = expect.any(String);
const NUMBER = expect.any(Number);
const NODES = ["a", "b", "c", "d", "e"];
const refused = (status: number, code: string) => ({ status, error: { code } });
const at = (path: string) => new Request(`http://127.0.0.1:3000${path}`, { headers: { host: "127.0.0.1:3000" } });

test("GET /cluster", async () => {
  const { data } = await ask("GET /cluster");
  expect(data).toMatchObject({
    ...{ n: 5, quorum: 3, up: 5, voting: 5, canLose: 2, embedded: true, readOnly: false, readAt: NUMBER },
    nodes: NODES.map((id) => ({
      ...{ id, address: expect.stringMatching(/^127\.0\.0\.1:\d+$/), state: "up", quarantinedForMs: 0 },
      ...{ condition: "admitted", role: "master", version: TEXT, runId: TEXT, uptimeMs: NUMBER, roundTripMs: NUMBER },
      ...{ clockOffsetMs: NUMBER, persistence: TEXT, evictionPolicy: "noeviction", keys: NUMBER, faults: [] },
    })),
  });
});

describe("a lock", () => {
  test("POST /locks acquires, and a negative answer is an answer", async () => {
    const body = { resources: ["orders:42"], ttlMs: 30_000, waitMs: 0, keepAlive: false, note: "by hand" };
    const won = await ask("POST /locks", body);
    expect(won).toMatchObject({ status: 200, data: { outcome: "acquired" } });
    const { lock } = won.data;
    expect(lock).toMatchObject({ resources: ["orders:42"], token: TEXT, validityMs: NUMBER, fencingToken: null });
    expect(won.data.votes).toMatchObject(NODES.map((node) => ({ node, vote: "granted", roundTripMs: NUMBER })));
    const lost = await ask("POST /locks", body);
    expect(lost).toMatchObject({ status: 200, data: { outcome: "not_acquired" } });
    const refusal = { vote: "refused", holder: lock.fingerprint, remainingMs: NUMBER };
    expect(lost.data.votes[0]).toMatchObject({ node: "a", ...refusal });
  });

  test("GET /locks lists it, GET /locks/{id} tells more, and the token is in neither", async () => {
    const { token, fingerprint } = await taken("listed:1");
    const listed = await ask("GET /locks?q=listed&verdict=&layout=&node=&sort=&limit=&cursor=");
    const lock = {
      ...{ id: "listed%3A1", resource: "listed:1", verdict: "held", holder: { fingerprint, label: null }, margin: 3 },
      ...{ layout: { id: TEXT, label: TEXT, confidence: TEXT }, heldForAtLeastMs: NUMBER, freeFromMs: NUMBER },
      ...{ noExpiry: false, firstSeenAt: NUMBER, renewals: 0, usualHoldMs: null },
      nodes: NODES.map((node) => ({ node, reading: "token", fingerprint, remainingMs: NUMBER })),
    };
    expect(listed.data).toMatchObject({ locks: [lock], scan: { complete: 5, n: 5 }, nextCursor: null });
    const detail = await ask("GET /locks/listed%3A1");
    expect(detail.data).toMatchObject({ ...lock, timeline: expect.any(Array), hints: expect.any(Array) });
    expect(JSON.stringify([listed.data, detail.data])).not.toContain(token);
  });

  test("the list is filtered, sorted and read page by page", async () => {
    for (const name of ["page:1", "page:2", "page:3"]) await taken(name);
    const query = "q=page:&verdict=held,split&node=a&sort=-resource&limit=2";
    const first = (await ask(`GET /locks?${query}`)).data;
    expect(first.locks).toMatchObject([{ resource: "page:3" }, { resource: "page:2" }]);
    const rest = (await ask(`GET /locks?${query}&cursor=${encodeURIComponent(first.nextCursor)}`)).data;
    expect(rest).toMatchObject({ locks: [{ resource: "page:1" }], nextCursor: null });
  });

  test("a free one is no 404, and any key has an id", async () => {
    expect(await ask("GET /locks/nobody")).toMatchObject({ status: 200, data: { verdict: "free", holder: null } });
    await setOnOneNode(Buffer.from([0xff, 0xfe]));
    expect((await ask("GET /locks/~__4")).data).toMatchObject({ id: "~__4", verdict: "leftover" });
    const ids = { ".": "~Lg", "..": "~Li4", "a/b %": "a%2Fb%20%25", "é:1": "%C3%A9%3A1" };
    for (const [resource, id] of Object.entries(ids)) {
      const { token } = await taken(resource);
      expect((await ask(`GET /locks/${id}`)).data).toMatchObject({ id, resource, verdict: "held" });
      expect((await ask(`POST /locks/${id}/release`, { token })).data.outcome).toBe("released");
    }
  });

  test("POST /locks/{id}/extend and /release", async () => {
    const { token } = await taken("kept:1");
    expect((await ask("POST /locks/kept%3A1/extend", { token, ttlMs: 40_000 })).data.outcome).toBe("extended");
    expect((await ask("POST /locks/kept%3A1/release", { token: "another" })).data.outcome).toBe("lost");
    expect((await ask("POST /locks/kept%3A1/release", { token })).data.outcome).toBe("released");
    expect((await ask("POST /locks/kept%3A1/extend", { token, ttlMs: 40_000 })).data.outcome).toBe("lost");
  });

  test("POST /locks/{id}/force-expire takes away what was seen, on the chosen nodes", async () => {
    const { fingerprint } = await taken("stuck:1");
    const force = (more: object) =>
      ask("POST /locks/stuck%3A1/force-expire", { fingerprint, reason: "stuck", ...more });
    const deleted = (nodes: string[]) => nodes.map((node) => ({ node, result: "deleted" }));
    const plan = { outcome: "expired", oldHolderMayActForMs: NUMBER, freeFromMs: 0, nodes: deleted(NODES) };
    expect((await force({ dryRun: true })).data).toMatchObject({ ...plan, dryRun: true });
    expect((await force({ nodes: ["a", "b"] })).data).toMatchObject({ dryRun: false, nodes: deleted(["a", "b"]) });
    expect(await force({ nodes: ["z"] })).toMatchObject(refused(404, "not_found"));
    expect((await force({})).data).toMatchObject({ outcome: "expired", freeFromMs: 0 });
    expect(await force({})).toMatchObject(refused(409, "lock_changed"));
  });

  test("POST /locks/{id}/revoke swaps the token and keeps the time", async () => {
    const { fingerprint, token } = await taken("away:1");
    const body = { fingerprint, reason: "operator", dryRun: false };
    expect((await ask("POST /locks/away%3A1/revoke", body)).data).toMatchObject({ outcome: "revoked" });
    expect((await ask("POST /locks/away%3A1/extend", { token, ttlMs: 30_000 })).data.outcome).toBe("lost");
    expect((await ask("GET /locks/away%3A1")).data.verdict).toBe("held");
  });

  test("POST /locks/bulk/force-expire answers item by item", async () => {
    const { fingerprint } = await taken("bulk:1");
    const items = ["bulk:1", "bulk:2"].map((resource) => ({ resource, fingerprint }));
    const { data } = await ask("POST /locks/bulk/force-expire", {
      items,
      statuses: "any",
      reason: "clean up",
      dryRun: false,
    });
    expect(data.items).toMatchObject([{ answer: { outcome: "expired" } }, { error: { code: "lock_changed" } }]);
  });
});

test("GET /events: a snapshot, then what happens; who comes back with Last-Event-ID hears what it missed", async () => {
  const before = await readEvents("events", ({ name }) => name === "snapshot");
  await taken("missed:1");
  const lastId = before.at(-1)?.id ?? "";
  const isMissed = ({ name, data }: { name: string; data: { target?: string } }) =>
    name === "action" && data.target === "missed:1";
  const after = await readEvents("events", isMissed, { "last-event-id": lastId });
  expect(after[0]?.name).toBe("snapshot");
  expect(Number(after.at(-1)?.id)).toBeGreaterThan(Number(lastId));
  const seen = new Set([...before, ...after].map(({ name }) => name));
  for (const name of seen) expect(["snapshot", "locks", "cluster", "action", "incident", "ping"]).toContain(name);
});

test("GET /events keeps to its filter, also without a limit", async () => {
  await Promise.all([taken("stream:1"), taken("other:1")]);
  const [snapshot] = await readEvents("events?q=stream&verdict=held", ({ name }) => name === "snapshot");
  expect(snapshot?.data).toMatchObject({ locks: [{ resource: "stream:1" }], page: { total: 1 } });
});

test("GET /events filters by certainty alone", async () => {
  await taken("certain:1");
  const snapshotOf = async (certainty: string): Promise<string> =>
    JSON.stringify((await readEvents(`events?certainty=${certainty}`, ({ name }) => name === "snapshot"))[0]?.data);
  expect(await snapshotOf("confirmed")).toContain("certain:1");
  expect(await snapshotOf("possible")).not.toContain("certain:1");
});

test("GET /audit finds by time, actor, action and resource", async () => {
  const from = Date.now();
  await taken("on-record");
  const find = async (query: string) =>
    (await ask(`GET /audit?${query}&resource=on-record&cursor=`)).data.entries.length;
  expect(await find(`from=${from}&to=&actor=operator+(no+login)&action=lock.acquired`)).toBe(2);
  expect(await find("action=lock.released")).toBe(0);
  expect(await find("actor=somebody")).toBe(0);
  expect(await find(`to=${from - 1}`)).toBe(0);
});

describe("the Quorum Lab", () => {
  beforeAll(() => bundleLabClient(fileURLToPath(new URL("../../..", import.meta.url)).replace(/\/$/, "")));

  test("GET /lab, POST /lab/runs, GET /lab/runs/{id}", async () => {
    const { scenarios } = (await ask("GET /lab")).data;
    expect(scenarios).toContainEqual(expect.objectContaining({ id: "five-masters", title: TEXT, expected: TEXT }));
    const run = await ask("POST /lab/runs", { scenario: "five-masters" });
    expect(run).toMatchObject({ status: 200, data: { scenario: "five-masters", seed: NUMBER } });
    const { id } = run.data;
    expect((await ask(`GET /lab/runs/${id}`)).data).toMatchObject({ id, events: expect.any(Array) });
    await ask(`DELETE /lab/runs/${id}`);
    expect(await ask("POST /lab/runs", { scenario: "nonsense" })).toMatchObject(refused(400, "invalid_request"));
    expect(await ask("GET /lab/runs/nonsense")).toMatchObject(refused(404, "not_found"));
  });
});

describe("the nodes", () => {
  test("POST /cluster/bootstrap takes the operator's word", async () => {
    const { status, data } = await ask("POST /cluster/bootstrap", { reason: "nothing is held" });
    expect({ status, nodes: data.nodes.length }).toEqual({ status: 200, nodes: 5 });
  });

  test.each(["stop", "kill", "pause", "slow", "partition"])(
    "POST and DELETE /cluster/nodes/{node}/faults: %s",
    async (word) => {
      expect(await fault("e", word)).toMatchObject({ status: 200, data: { n: 5 } });
      // Slow replies are late by less than this console's time limit.
      const isHit = (node: { state: string; roundTripMs: number }) => node.state !== "up" || node.roundTripMs > 25;
      await until(async () => isHit((await ask("GET /cluster")).data.nodes[4]), "the fault to be noticed");
      expect((await heal("e")).status).toBe(200);
      await allVote();
    },
  );

  test("without a quorum nothing hangs: locks are refused, what is held is not known, and the figures say so", async () => {
    await Promise.all(["c", "d", "e"].map((node) => fault(node, "pause")));
    const { data } = await ask("POST /locks", { resources: ["late:1"], ttlMs: 30_000 });
    expect(data).toMatchObject({ outcome: "not_acquired", lock: null });
    const unknown = await ask("POST /locks/late%3A2/force-expire", { fingerprint: "00000000", reason: "is it there" });
    expect(unknown).toMatchObject(refused(503, "quorum_unreachable"));
    expect(unknown.error.details.votes).toHaveLength(5);
    await until(async () => (await ask("GET /cluster")).data.voting === 2, "the silence to be noticed");
    expect(await (await metrics(at("/metrics"))).text()).toContain("\nredlock_quorum_reachable 0\n");
    expect((await readyz(at("/readyz"))).status).toBe(200);
    await Promise.all(["c", "d", "e"].map(heal));
    await allVote();
  });
});

test("GET /healthz, /readyz and /metrics", async () => {
  for (const probe of [healthz, readyz]) expect((await checked(await probe(at("/healthz")))).status).toBe(200);
  await taken("counted:secret");
  const response = await metrics(at("/metrics"));
  expect(response.headers.get("content-type")).toMatch(/^text\/plain; version=0\.0\.4/);
  const text = await response.text();
  expect(text).toContain("\nredlock_quorum_reachable 1\n");
  expect(text).toMatch(/^redlock_nodes\{state="up"\} \d$/m);
  expect(text).toMatch(/^redlock_locks\{verdict="held"\} [1-9]/m);
  expect(text).not.toContain("secret");
});

describe("a refusal", () => {
  const lock = { resources: ["x"], ttlMs: 30_000 };

  test("names field, value and rule; unknown fields are refused", async () => {
    const details = [{ field: "tll", value: 1, rule: TEXT }];
    const answer = await ask("POST /locks", { ...lock, tll: 1 });
    expect(answer).toMatchObject({ status: 400, error: { code: "invalid_request", details } });
  });

  test.each([
    ["POST /locks/x/force-expire", { reason: "a test" }, "fingerprint", "required"],
    ["GET /history/moment", undefined, "at", "required"],
    ["GET /rules/preview?pattern=x", undefined, "kind", "required, one of locks, not_locks"],
  ])("of %s says that a missing field is required", async (request, body, field, rule) => {
    const details = [{ field, value: null, rule }];
    expect(await ask(request, body)).toMatchObject({ status: 400, error: { details } });
  });

  test("does not call a field of the wrong type missing", async () => {
    const details = [{ field: "token", rule: expect.stringContaining("expected string") }];
    expect(await ask("POST /locks/x/release", { token: null })).toMatchObject({ error: { details } });
  });

  test("meets writes of another site, and no script", async () => {
    for (const headers of [{ origin: "https://evil.example" }, { "sec-fetch-site": "cross-site" }]) {
      expect(await ask("POST /locks", lock, headers as never)).toMatchObject(refused(403, "cross_origin"));
    }
    expect((await ask("POST /locks", { ...lock, resources: ["script"] })).status).toBe(200);
  });

  test("meets what is not there, and a GET that would change something", async () => {
    expect(await ask("GET /nothing")).toMatchObject(refused(404, "not_found"));
    expect(await fault("z", "stop")).toMatchObject(refused(404, "not_found"));
    expect((await callApi("locks/x/release")).status).toBe(405);
  });
});

test("GET /api/openapi.json describes every path", async () => {
  const { openapi: version, paths } = await (await openapi(new Request("http://localhost/api/openapi.json"))).json();
  expect(version).toMatch(/^3\.1\./);
  const cluster = "/cluster /cluster/bootstrap /cluster/nodes/{node}/faults /events /audit";
  const locks = "/locks /locks/{id} /locks/bulk/force-expire";
  const verbs = ["extend", "release", "force-expire", "revoke", "undo"].map((verb) => `/locks/{id}/${verb}`).join(" ");
  const lab = "/lab /lab/runs /lab/runs/{run}";
  const expected = `${cluster} ${locks} ${verbs} ${lab}`.split(" ").map((path) => `/api/v1${path}`);
  expect(Object.keys(paths)).toEqual(expect.arrayContaining([...expected, "/healthz", "/readyz", "/metrics"]));
});
