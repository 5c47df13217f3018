import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import * as z from "zod";
import { endpoint } from "@/lib/contract";
import { api, apiOf, openApi, type Runtime } from "@/lib/server";
import { AccessLog } from "@/lib/server/telemetry/access-log";
import { errorOf } from "../../support/console/api";
import { openAccess } from "../../support/fakes/open-access";

const never = new Promise<void>(() => undefined);

/** Stands for a console with these clusters. */
function haveClusters(...ids: readonly string[]): void {
  const runtimes = ids.map((id) => ({
    config: { id, readOnly: id === "reader" },
    ready: id === "hung" ? never : Promise.resolve(),
    inventory: { freshness: { noteRequest() {} } },
  }));
  vi.stubGlobal(
    "__redlockInstance",
    Promise.resolve({
      config: { readOnly: false },
      clusters: runtimes,
      access: openAccess,
      accessLog: new AccessLog(),
      requests: { begin: () => () => undefined },
    }),
  );
}
beforeEach(() => haveClusters("prod", "staging", "reader", "hung"));
afterEach(() => vi.unstubAllGlobals());

const answer = z.unknown();
const run = async (_: unknown, { cluster }: Partial<Runtime>) => cluster?.config.id ?? "no cluster";
const handler = apiOf([
  endpoint("GET /x", { summary: "", query: z.strictObject({ q: z.string().optional() }), answer, run }),
  endpoint("POST /x", { summary: "", answer, run }),
  endpoint("POST /session", { summary: "", answer, run, isOfConsole: true }),
]);
const send = (method: string, path: string) =>
  handler(new Request(`http://127.0.0.1:3000/api/v1${path}`, { method, headers: { host: "127.0.0.1:3000" } }));
const clusterOf = async (method: string, path: string) => (await (await send(method, path)).json()).data;

describe("with several clusters", () => {
  test("a request is about the one that it names, also next to other parameters", async () => {
    expect(await clusterOf("GET", "/x?cluster=staging&q=1")).toBe("staging");
    expect(await clusterOf("POST", "/x?cluster=staging")).toBe("staging");
  });

  test.each(["GET", "POST"])("%s without a name is refused with the names", async (method) => {
    expect(await errorOf(send(method, "/x"))).toMatchObject({
      status: 400,
      code: "invalid_request",
      message: expect.stringContaining("prod, staging, reader, hung"),
    });
  });

  test("an unknown name is not found", async () => {
    expect(await errorOf(send("GET", "/x?cluster=other"))).toMatchObject({ status: 404, code: "not_found" });
    expect(await errorOf(send("POST", "/x?cluster=other"))).toMatchObject({ status: 404, code: "not_found" });
  });

  test("two names are refused", async () => {
    expect(await errorOf(send("GET", "/x?cluster=prod&cluster=staging"))).toMatchObject({ status: 400 });
  });

  test("each has its own permission", async () => {
    expect(await errorOf(send("POST", "/x?cluster=reader"))).toMatchObject({ status: 403, code: "read_only" });
  });

  test("what is about the whole console needs no name, and waits for none", async () => {
    haveClusters("hung", "prod");
    expect(await clusterOf("POST", "/session")).toBe("no cluster");
  });
});

describe("every route of the API", () => {
  const { paths } = openApi() as { readonly paths: Record<string, Record<string, { parameters: { name: string }[] }>> };
  const routes = Object.entries(paths)
    .filter(([path]) => path.startsWith("/api/v1/"))
    .flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, { parameters }]) => ({ method, path, parameters })),
    );
  const ofCluster = routes.filter(({ parameters }) => parameters.some(({ name }) => name === "cluster"));
  const ask = (method: string, path: string, query = "") =>
    api(new Request(`http://127.0.0.1:3000${path.replace(/\{\w+\}/g, "a")}${query}`, { method: method.toUpperCase() }));

  test("is about one cluster, but for those about the whole console", () => {
    const others = routes.filter((route) => !ofCluster.includes(route)).map(({ method, path }) => `${method} ${path}`);
    expect(others.toSorted()).toEqual([
      "delete /api/v1/connections/{connection}",
      "delete /api/v1/session",
      "get /api/v1/clusters",
      "get /api/v1/connections",
      "get /api/v1/me",
      "get /api/v1/session",
      "post /api/v1/connections",
      "post /api/v1/session",
    ]);
  });

  test.each(ofCluster)("$method $path takes ?cluster=", async ({ method, path }) => {
    const message = "Unknown cluster. Available: prod, staging, reader, hung.";
    expect(await errorOf(ask(method, path, "?cluster=other"))).toMatchObject({ status: 404, message });
    expect(await errorOf(ask(method, path))).toMatchObject({ status: 400, details: [{ field: "cluster" }] });
  });
});

test("the only cluster can be named, and need not be", async () => {
  haveClusters("main");
  expect(await clusterOf("POST", "/x")).toBe("main");
  expect(await clusterOf("POST", "/x?cluster=main")).toBe("main");
  expect(await errorOf(send("POST", "/x?cluster=prod"))).toMatchObject({ status: 404 });
});
