import { posix } from "node:path";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { forceExpireAnswerSchema } from "@/lib/api/actions";
import { nodeParamsSchema } from "@/lib/api/actions/input";
import { formatRequest, getLockPath, lockDetailSchema, lockIdsOf, resourceIdOf, resourceOfId } from "@/lib/contract";
import { keyFromBytes } from "@/lib/engine/core";
import { callApi, dataOf } from "../../support/console/api";
import { apiConsole, FINGERPRINT, PATIENT_MS } from "../../support/console/api-console";

const real = apiConsole(1, {}, PATIENT_MS);

const PARTS = [..."/\\.;?#%+~:&={}\"' \t\n\0aé🔒", "..", "//", "%2F", "%2e", "%25", "e\u0301", "bulk", "holds", ".rsc"];
const texts = fc.string({ unit: fc.constantFrom(...PARTS), minLength: 1, maxLength: 5 });
const names = fc.oneof(texts, fc.string({ minLength: 1 }), fc.uint8Array({ minLength: 1 }).map(keyFromBytes));

const REWRITES: readonly ((path: string) => string)[] = [
  decodeURIComponent,
  posix.normalize,
  (path) => path.replaceAll("\\", "/"),
  (path) => path.replaceAll("+", " "),
  (path) => path.replace(/;[^/]*/g, ""),
  (path) => path.replace(/[. ]+(?=\/|$)/g, ""),
  (path) => path.normalize(),
];
const proxies = fc.array(fc.constantFrom(...REWRITES));

function forward(path: string, rewrites: typeof REWRITES): string {
  return new URL(
    rewrites.reduce((result, rewrite) => rewrite(result), path),
    "http://localhost",
  ).pathname;
}

test("a link and a pathId name their lock behind any chain of proxies", async () => {
  await fc.assert(
    fc.property(names, proxies, (name, rewrites) => {
      const { id, pathId } = lockIdsOf(name);
      for (const path of [getLockPath(id), `/locks/${encodeURIComponent(pathId)}`])
        expect(forward(path, rewrites).split("/").slice(1).map(resourceOfId)).toEqual(["locks", name]);
    }),
    { numRuns: 3000 },
  );
});

test("a lock of any name is read and force-expired behind a proxy, and its id still works without one", async () => {
  await fc.assert(
    fc.property(texts, async (resource) => {
      const id = resourceIdOf(resource);
      const send = (endpoint: string, body?: object): Promise<Response> => {
        const { method, path } = formatRequest(endpoint, { id });
        return callApi(forward(path, REWRITES).replace("/api/v1/", ""), { method, body });
      };
      await real.setByHand(resource);
      for (const response of [send("GET /locks/{id}"), callApi(`locks/${id}`)])
        expect(await dataOf(response, lockDetailSchema)).toMatchObject({
          id,
          pathId: `~${Buffer.from(resource).toString("base64url")}`,
          resource,
          verdict: "held",
        });
      const body = { fingerprint: FINGERPRINT, expiry: "any", reason: "its client is gone" };
      await dataOf(send("POST /locks/{id}/force-expire", body), forceExpireAnswerSchema);
      expect(await real.holders(resource)).toEqual([null]);
    }),
    { numRuns: 50, examples: [["framework/schedule-abc"], ["a/holds"], ["a/../b"], ["a%2Fb"]] },
  );
});

test.each(["/run/redis/a.sock", "[::1]:6379", "my master", "~main", "a."])(
  "the node %s is found behind a proxy",
  (node) => {
    const { path } = formatRequest("POST /cluster/nodes/{node}/drain", { node: encodeURIComponent(node) });
    expect(nodeParamsSchema.parse({ node: forward(path, REWRITES).split("/").at(-2) })).toEqual({ node });
  },
);

test("an ordinary name stays readable in links", () => {
  expect(getLockPath(resourceIdOf("orders:42"))).toBe("/locks/orders%3A42");
});
