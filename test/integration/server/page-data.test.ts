import { expect, test } from "vitest";
import { createCaller, createLocalCall } from "@/lib/api/run-endpoint";
import { resourceIdOf } from "@/lib/contract";
import { firstList, getCluster, getConsole } from "@/lib/server";
import { apiConsole } from "../../support/console/api-console";

apiConsole(1);

test("a page reads its first values through the endpoints, and ignores invalid filters", async () => {
  const caller = createCaller({ name: null, role: "admin", patterns: null, clusters: null });
  const call = createLocalCall({ console: await getConsole(), cluster: await getCluster(), caller }, "address");
  const resource = "orders/a%2Fb";
  await call("POST /locks", { body: { resources: [resource], ttlMs: 30_000 } });
  const { list } = await firstList(call, { q: "orders", sort: "colour" });
  expect(list.locks).toMatchObject([{ resource }]);
  expect(await call("GET /locks/{id}", { params: { id: resourceIdOf(resource) } })).toMatchObject({
    resource,
    votes: 1,
  });
});
