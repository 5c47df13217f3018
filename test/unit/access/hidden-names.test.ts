// Indirect ways in which a hidden key's name or value could reach a reader.

import { expect, test } from "vitest";
import { showsValueByDefault } from "@/lib/cli/explanations/value-default";
import type { Session } from "@/lib/cli/session";
import { clusterFor, type Reader } from "@/lib/contract";
import { Store } from "@/lib/database";
import { DatabaseAuditLog } from "@/lib/history";
import { clusterNode, clusterOf } from "../../support/fakes/view-fixtures";
import { entry, filePlace, OWNER } from "../../support/servers/both-stores";

test.each<[Reader, string[]]>([
  [{ role: "viewer", patterns: null }, ["errorstat_OOM 4", "evicted_keys 4", "errorstat_Other 8"]],
  [{ role: "admin", patterns: ["orders:*"] }, ["errorstat_OOM 4", "evicted_keys 4", "errorstat_Other 8"]],
  [
    { role: "operator", patterns: null },
    ["errorstat_otp_4821 4", "errorstat_OOM 4", "errorstat_A1B2 4", "evicted_keys 4"],
  ],
])("error codes that can be names are only for those who see every key: %j", (reader, expected) => {
  const counters = ["errorstat_otp_4821", "errorstat_OOM", "errorstat_A1B2", "evicted_keys"];
  const rising = counters.map((counter) => ({ node: "a", counter, count: 4, withinMs: 5000 }));
  const { nodes } = clusterFor(reader, clusterOf({ nodes: [clusterNode("a", { rising })] }));
  expect(nodes[0]?.rising?.map(({ counter, count }) => `${counter} ${count}`)).toEqual(expected);
});

test("the audit log does not confirm a guess at the name in a hidden rule or silence", async ({ onTestFinished }) => {
  const audit = await DatabaseAuditLog.open(await Store.open(filePlace(), OWNER), null);
  onTestFinished(() => audit.close());
  const targets = ["otp:4821", "otp:\\*1", "otp:*", "orders:1"];
  for (const target of targets)
    for (const action of ["rule.saved", "alerts.muted", "lock.revoked"])
      await audit.append({ ...entry(`${action} ${target}`), action, target });
  const find = async (resource: string, maySee?: (name: string) => boolean): Promise<string[]> =>
    (await audit.list({ resource, maySee, limit: 10 })).map(({ action }) => action).sort();
  const all = ["alerts.muted", "lock.revoked", "rule.saved"];
  const found = await Promise.all(targets.map((target) => find(target, (name) => name.startsWith("orders:"))));
  expect(found).toEqual([["lock.revoked"], ["lock.revoked"], ["lock.revoked", "rule.saved"], all]);
  expect(await find("otp:4821")).toEqual(all);
});

test.each([
  ["lock:report", true],
  ["lock:key:7", true],
  ["lock:api_key", false],
  ["lock:signing_key", false],
  ["lock:encryptionKey:7", false],
  ["LOCK_SSH_KEY", false],
  ["lock:master-key", false],
  ["lock:jwks", false],
])("a direct command prints the value of %s unasked: %s", async (resource, isShown) => {
  const rights = { role: "admin", patterns: null, clusters: null };
  const session = {
    rights,
    check: () => undefined,
    direct: { cluster: { patternsRead: ["*"] } },
  } as unknown as Session;
  expect(await showsValueByDefault({ resource, certainty: "confirmed", rule: null }, {}, session)).toBe(isShown);
});
