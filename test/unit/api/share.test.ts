import { expect, test } from "vitest";
import { type ActionContext, share } from "@/lib/api/actions/context";
import type { Person } from "@/lib/contract";
import { VirtualClock } from "@/lib/engine/testing";
import { SharedWork } from "@/lib/locks/common/shared-work";

test("only callers with the same role, patterns and clusters share a result", async () => {
  const cluster = { inventory: { shared: new SharedWork(new VirtualClock()) } };
  const ann: Person = { name: "ann", role: "operator", patterns: null, clusters: null };
  const changes = [{}, { name: "bob" }, { role: "viewer" }, { patterns: ["job:*"] }, { clusters: ["main"] }];
  const results = changes.map((change, index) => {
    const context = { cluster, caller: { person: { ...ann, ...change } } } as ActionContext;
    return share(context, ["lock"], async () => index);
  });
  expect(await Promise.all(results)).toEqual([0, 0, 2, 3, 4]);
});
