// Commands with a URL that leads to no working console. The nodes are configured too, and must stay untouched.

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from "vitest";
import { API_REVISION } from "@/lib/contract";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { clusterOf, HELD_SPECS, lockList, lockView, scanOf } from "../../support/fakes/view-fixtures";
import { Authority } from "../../support/servers/certificates";
import { freePort } from "../../support/servers/redis-server";
import { cases } from "../../support/soak";
import { until } from "../../support/until";

let cli: CommandLine;
beforeAll(async () => {
  cli = await makeCommandLine();
});
afterAll(() => cli.remove());
afterEach(async () => expect(await cli.servers[0]?.client.exists("job")).toBe(0));

const HTML = { "content-type": "text/html" };
const JSON_TYPE = { "content-type": "application/json" };
const ME = { name: "ann", role: "admin", permissions: [], patterns: null, clusters: null };
const ANSWERS: Record<string, object> = {
  "/api/v1/me": { ...ME, apiRevision: API_REVISION },
  "/api/v1/clusters": { clusters: [{ id: "main" }] },
};

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

async function serve(listener: RequestListener) {
  const methods: unknown[] = [];
  const server = createServer(listener).on("request", ({ method }) => methods.push(method));
  return { url: `http://127.0.0.1:${await listen(server)}`, methods };
}

/** Answers the reads that open a session, and leaves the rest to `listener`. */
const afterOpening =
  (listener: RequestListener): RequestListener =>
  (request, response) => {
    const data = ANSWERS[request.url ?? ""];
    if (data === undefined) listener(request, response);
    else response.writeHead(200, JSON_TYPE).end(JSON.stringify({ data }));
  };

test.each(
  cases<[string, RequestListener, number, RegExp]>(
    [
      [
        "a login page",
        (_, response) => response.writeHead(200, HTML).end("<form>"),
        2,
        /a web page.*first give the console its own login.*Only then/,
      ],
      [
        "a redirect",
        (_, response) => response.writeHead(302, { location: "/sso?state=x" }).end(),
        2,
        /redirects to \/sso,/,
      ],
      ["another API", (_, response) => response.writeHead(200, JSON_TYPE).end("[]"), 2, /not with the console's API/],
      ["a proxy's error", (_, response) => response.writeHead(502, HTML).end(), 3, /502. The console may be down/],
      [
        "a rate limit",
        (_, response) => response.writeHead(429, { "retry-after": "7" }).end(),
        2,
        /429.*in 7s, or raise its rate limit.\n$/,
      ],
    ],
    [["silence", () => undefined, 3, /timed out/]],
  ),
)("%s gets a clear error after one request", async (_, listener, code, message) => {
  const { url, methods } = await serve(listener);
  expect(await cli.run(["acquire", "job", "--url", url])).toEqual({
    code,
    out: "",
    err: expect.stringMatching(message),
  });
  expect(methods).toEqual(["GET"]);
});

test("an older console is refused before any change is sent", async () => {
  const { url, methods } = await serve((request, response) => {
    const data = request.url === "/api/v1/me" ? ME : ANSWERS[request.url ?? ""];
    response.writeHead(200, JSON_TYPE).end(JSON.stringify({ data }));
  });
  const { code, err } = await cli.run(["acquire", "job", "--url", url]);
  expect([code, err]).toEqual([2, expect.stringContaining("is older than this command")]);
  expect(methods).toEqual(["GET", "GET"]);
});

test("a closed port, an invalid URL and an invalid token exit with 2, and no secret is repeated", async () => {
  const url = `http://127.0.0.1:${await freePort()}`;
  for (const [env, message] of [
    [{ REDLOCK_CONSOLE_URL: url }, "Cannot connect"],
    [{ REDLOCK_CONSOLE_URL: url.replace("//", "//ann:SECRET@") }, "REDLOCK_CONSOLE_URL must be"],
    [{ REDLOCK_CONSOLE_URL: url, REDLOCK_TOKEN: "SECRET\nx" }, "line break"],
  ] as const) {
    const { code, err } = await cli.run(["acquire", "job"], env);
    expect([code, err]).toEqual([2, expect.stringContaining(message)]);
    expect(err).not.toContain("SECRET");
  }
});

test.each(["http", "https"])(
  "a dead proxy for %s is named as a possible cause, without its password",
  async (scheme) => {
    const variable = `${scheme.toUpperCase()}_PROXY`;
    const env = { [variable]: `http://ann:SECRET@127.0.0.1:${await freePort()}` };
    const { code, err } = await cli.run(["acquire", "job", "--url", `${scheme}://console.invalid`], env);
    expect([code, err]).toEqual([2, expect.stringMatching(`ECONNREFUSED.*any proxy in .*${variable}`)]);
    expect(err).not.toMatch(/SECRET/);
  },
);

test("a load balancer's cookies are returned until it deletes them", async () => {
  const returned: unknown[] = [];
  const cookies = [["SERVER=a=1; Path=/", "route=x; HttpOnly"], ["route=x; Max-Age=0"]];
  const { url } = await serve((request, response) => {
    returned.push(request.headers.cookie);
    response.setHeader("set-cookie", cookies.shift() ?? []);
    afterOpening(() => response.writeHead(502).end())(request, response);
  });
  await cli.run(["rules", "--url", url]);
  expect(returned).toEqual([undefined, "SERVER=a=1; route=x", "SERVER=a=1"]);
});

test("an unknown CA is named, and the advice makes it trusted", async () => {
  const authority = new Authority();
  onTestFinished(() => authority.remove());
  const { cert, key } = authority.issue("console");
  const rules = afterOpening((_, response) =>
    response.writeHead(200, JSON_TYPE).end('{"data":{"rules":[],"warning":null}}'),
  );
  const port = await listen(createTlsServer({ cert: readFileSync(cert), key: readFileSync(key) }, rules));
  const words = ["rules", "--url", `https://127.0.0.1:${port}`];
  expect(await cli.run(words)).toMatchObject({
    code: 2,
    err: expect.stringMatching(/certificate.*NODE_EXTRA_CA_CERTS/),
  });
  expect(await cli.start(words, { NODE_EXTRA_CA_CERTS: authority.cert }).finished).toMatchObject({ code: 0 });
});

const apiError = (code: string): string => JSON.stringify({ error: { code, message: "No.", requestId: "1" } });

test.each([
  [404, apiError("not_found"), 3],
  [403, apiError("forbidden"), 2],
  [404, "Not Found", 2],
  [200, '{"data":{"resource":"another","verdict":"free"}}', 3],
])("status %i with %s never reads as free or as no holds", async (status, body, code) => {
  const { url } = await serve(afterOpening((_, response) => response.writeHead(status, JSON_TYPE).end(body)));
  for (const name of ["show", "why", "holds", "holder"])
    expect(await cli.run([name, "framework/schedule", "--url", url]), name).toMatchObject({ code, out: "" });
});

const UNKNOWN_CHANGE = { code: 3, out: "", err: expect.stringContaining("may have been made") };

test.each<[string, RequestListener]>([
  ["a closed connection", ({ socket }) => socket.destroy()],
  ["half a reply", ({ socket }, response) => response.writeHead(200, JSON_TYPE).write("{", () => socket.destroy())],
  ["a proxy's timeout", (_, response) => response.writeHead(504, HTML).end()],
  ["a redirect", (_, response) => response.writeHead(307, { location: "/other" }).end()],
])("a change that gets %s exits with 3, and is sent once", async (_, listener) => {
  const { url, methods } = await serve(afterOpening(listener));
  expect(await cli.run(["acquire", "job", "--url", url])).toEqual(UNKNOWN_CHANGE);
  expect(methods.filter((method) => method === "POST")).toHaveLength(1);
});

test("a change that is interrupted exits with 3", async () => {
  const { url, methods } = await serve(afterOpening(() => undefined));
  const { child, finished } = cli.start(["release", "job", "--token", "x", "--url", url]);
  await until(() => methods.includes("POST"), "the change");
  child.kill("SIGINT");
  expect(await finished).toEqual(UNKNOWN_CHANGE);
});

test.each(["end", "destroy"] as const)(
  "watch exits with 3 after the %s of a stream without a snapshot",
  async (ending) => {
    const { url } = await serve(
      afterOpening((_, response) =>
        response.writeHead(200, { "content-type": "text/event-stream" }).write(":\n\n", () => response[ending]()),
      ),
    );
    expect(await cli.run(["watch", "--url", url])).toEqual({ code: 3, out: "", err: expect.stringContaining(url) });
  },
);

test("watch prints what changed in a gap, calls nothing gone by half a list, and does not retry a rejected token", async () => {
  const [a, b, c] = ["a", "b", "c"].map((resource) => lockView("held", HELD_SPECS, { resource }));
  const snapshots = [{ locks: [a, b] }, { locks: [b, c] }, { locks: [b] }];
  const { url, methods } = await serve(
    afterOpening((_, response) => {
      if (snapshots.length === 0) return response.writeHead(401, JSON_TYPE).end(apiError("unauthenticated"));
      const data = JSON.stringify({ ...snapshots.shift(), total: 2, readAt: 0, cluster: clusterOf(), scan: scanOf(5) });
      response.writeHead(200, { "content-type": "text/event-stream" });
      return response.end(`event:snapshot\r\ndata:${data}\r\n\r\nevent: locks\ndata: {"cut`);
    }),
  );
  const { code, out, err } = await cli.run(["watch", "--json", "--url", url]);
  const lines = out.trim().split("\n");
  expect(lines.map((line) => JSON.parse(line))).toMatchObject([{ resource: "c" }, { id: "a", removed: true }]);
  expect(err).toMatch(/gap from.*gap from.*requires a token/s);
  expect([code, methods.length]).toEqual([3, 6]);
});

test("a list from a console that is still scanning is incomplete, even if the next console has finished", async () => {
  const { url } = await serve(
    afterOpening((request, response) => {
      const list = lockList([], { scan: { ...scanOf(5), gaps: ["unread_keys"] } });
      response
        .writeHead(200, JSON_TYPE)
        .end(JSON.stringify({ data: request.url?.includes("/locks") ? list : clusterOf() }));
    }),
  );
  expect(await cli.run(["list", "--url", url])).toMatchObject({ code: 3, err: expect.stringContaining("incomplete") });
});

test.each([
  ["run --lock job -- true", "REDLOCK_NODES", 0],
  ["force-expire job --emergency --holder 00000000 --reason test --yes", "REDLOCK_NODES", 1],
  ["backup copy.db", "REDLOCK_DATA_DIR", 0],
])("%s refuses --url, and ignores the variable only with %s", async (line, setting, code) => {
  const { url, methods } = await serve(() => undefined);
  const words = line.split(" ");
  const refusal = { code: 2, err: expect.stringContaining("needs direct access") };
  await cli.run(["nodes"]);
  expect(await cli.run(["--url", url, ...words])).toMatchObject(refusal);
  expect(await cli.run(words, { REDLOCK_CONSOLE_URL: url, [setting]: undefined })).toMatchObject(refusal);
  expect(await cli.start(words, { REDLOCK_CONSOLE_URL: url }).finished).toMatchObject({ code });
  expect(methods).toEqual([]);
});

test("--nodes overrides the variable, and conflicts with --url", async () => {
  const { url, methods } = await serve(() => undefined);
  const words = ["nodes", "--nodes", cli.nodes.join()];
  expect(await cli.run(words, { REDLOCK_CONSOLE_URL: url })).toMatchObject({ code: 0 });
  expect(await cli.run([...words, "--url", url])).toMatchObject({ code: 2 });
  expect(methods).toEqual([]);
});
