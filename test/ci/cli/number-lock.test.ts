// Locks whose value is a plain number, on real servers.

import { execFileSync } from "node:child_process";
import { beforeEach, expect, test } from "vitest";
import { createCaller } from "@/lib/api/run-endpoint";
import type { Output } from "@/lib/cli/command";
import { describeRuleOffer } from "@/lib/cli/explanations/ran-twice";
import { parseArguments } from "@/lib/cli/program/parser";
import type { Session } from "@/lib/cli/session";
import { sessionOf } from "@/lib/cli/sessions/direct-session";
import { describeNumberLock } from "@/lib/cli/suggestions/number-lock";
import { type Person, type Role, suggestPattern } from "@/lib/contract";
import { getCluster, getConsole } from "@/lib/server";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";

const { everywhere, holders, list, ownConsole } = apiConsole(1, {}, PATIENT_MS);
beforeEach(ownConsole);

const ignore = (): void => undefined;
const SILENT: Output = { isTerminal: false, print: ignore, note: ignore, answer: ignore };

async function openSession(role: Role): Promise<Session> {
  const person: Person = { name: "ann", role, patterns: null, clusters: null };
  const context = { console: await getConsole(), cluster: await getCluster(), caller: createCaller(person, "ann") };
  return sessionOf(context, person);
}

/** Runs a printed command as a shell would split it, and answers its questions with yes. */
async function paste(line: string, session: Session): Promise<number> {
  const script = `printf '%s\\n' ${line.slice(line.search(/ (rules|force-expire) /))}`;
  const answers = line.includes(" force-expire ") ? ["--is-lock", "--expiry=any", "--yes"] : ["--yes"];
  const request = await parseArguments([
    ...execFileSync("sh", ["-c", script]).toString().trim().split("\n"),
    ...answers,
  ]);
  if (request.kind !== "command" || !("run" in request.command)) throw new Error(`Not a command: ${line}`);
  return request.command.run({ ...request, output: SILENT, signal: new AbortController().signal }, session);
}

test.each(["billing:sync:running", "-sync[eu]*"])("the two commands for %s remove it, and only it", async (name) => {
  await everywhere((client) => client.mset(name, "1", "-synce:2", "1"));
  const session = await openSession("admin");
  const lines = await describeNumberLock(await session.readLock(name), session);
  const [rule = "", removal = ""] = lines.filter((line) => line.startsWith("  "));
  expect([await paste(rule, session), await paste(removal, session)]).toEqual([0, 0]);
  expect(await holders(name)).toEqual([null]);
  expect((await session.readLock("-synce:2")).rule).toBeNull();
});

test("an operator is told whom to ask, and a one-time code gets no offer", async () => {
  await everywhere((client) => client.mset("export:running", "1", "otp:alice", "481516"));
  const [operator, admin] = [await openSession("operator"), await openSession("admin")];
  expect(await describeNumberLock(await operator.readLock("export:running"), operator)).toEqual([
    expect.stringContaining("ask an admin"),
  ]);
  expect(await describeNumberLock(await admin.readLock("otp:alice"), admin)).toEqual([]);
});

test("for a name that cannot be typed, why offers the lock's page in place of a rule", async () => {
  const key = Buffer.from("lock:job\xff", "latin1");
  await everywhere((client) => client.set(key, "1", "EX", 600));
  await expect.poll(async () => (await list("?q=lock:job")).locks).toHaveLength(1);
  const resource = (await list("?q=lock:job")).locks[0]?.resource ?? "";
  const session = await openSession("admin");
  const lock = await session.readLock(resource);
  const [offer] = await describeRuleOffer(lock, { locks: [], otherNames: [], notes: [] }, session);
  expect(offer).toMatch(/on its page\.$/);
  // What the page's button sends.
  await session.call("POST /rules", { body: { pattern: suggestPattern(resource, lock.family), kind: "locks" } });
  expect((await session.readLock(resource)).rule?.kind).toBe("locks");
});

test("INCRBY does not reset the age of a lock", async () => {
  const name = "directus:lock:schemaCache--preparing";
  const session = await openSession("admin");
  await session.call("POST /rules", { body: { pattern: name, kind: "locks" } });
  const readRow = async () => (await list(`?q=${name}`)).locks[0];
  await readRow();
  for (let attempt = 0; attempt < 3; attempt += 1) {
    const before = (await readRow())?.holder?.fingerprint;
    await everywhere((client) => client.incrby(name, 1));
    await expect.poll(async () => (await readRow())?.holder?.fingerprint).not.toBe(before);
  }
  const { holds } = await (await getCluster()).inventory.lookup.listHolds(name);
  expect(holds.map(({ overwrite }) => overwrite)).toEqual(["rewritten", "rewritten", null]);
});
