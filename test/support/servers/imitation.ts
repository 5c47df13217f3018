// A real redis-server behind a proxy that applies the limits of a provider.

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { createServer as createTlsServer } from "node:tls";
import { until } from "../until";
import type { Certificate } from "./certificates";
import type { Provider } from "./providers";
import { freePort, startRedisServers, type TestServer } from "./redis-server";

const EDIT_INFO = `local text = redis.call('INFO', ARGV[1])
for index = 2, #ARGV, 2 do text = string.gsub(text, ARGV[index], ARGV[index + 1]) end
return text`;

export interface Imitation {
  /** Of the proxy, with a login. */
  readonly url: string;
  readonly server: TestServer;
  stop(): Promise<void>;
}

/** @param certificate for a provider that uses TLS */
export async function imitate(provider: Provider, certificate?: Certificate): Promise<Imitation> {
  const { isCluster, evictionPolicy } = provider;
  const port = await freePort();
  const started = await startRedisServers(1, [
    ...["--maxmemory", "256mb", "--maxmemory-policy", evictionPolicy ?? "noeviction"],
    ...["--user", "app", "on", ">secret", "~*", "&*", "+@all"],
    ...(isCluster ? ["--cluster-enabled", "yes", "--cluster-announce-port", String(port)] : []),
  ]);
  const [server] = started.servers as [TestServer];
  if (isCluster) {
    await server.client.call("CLUSTER", "ADDSLOTSRANGE", 0, 16_383);
    await until(async () => (await server.client.cluster("INFO")).includes("state:ok"), "the cluster");
  }
  const accept = (client: Socket) => relay(provider, client, connect(server.port, "127.0.0.1"));
  const tls = provider.isTls &&
    certificate && { cert: readFileSync(certificate.cert), key: readFileSync(certificate.key) };
  const proxy = tls ? createTlsServer(tls, accept) : createServer(accept);
  await once(proxy.listen(port, "127.0.0.1"), "listening");
  const stop = () => {
    proxy.close();
    return started.stop();
  };
  return { url: `${tls ? "rediss" : "redis"}://app:secret@127.0.0.1:${port}`, server, stop };
}

function relay(provider: Provider, client: Socket, upstream: Socket): void {
  let [requests, partialLine, isResp3, isMonitor] = ["", "", false, false];
  for (const [one, other] of [
    [client, upstream],
    [upstream, client],
  ] as const)
    one
      .setNoDelay()
      .on("error", () => {})
      .on("close", () => other.destroy());
  client.on("data", (bytes: Buffer) => {
    requests += bytes.toString("latin1");
    for (let next = takeRequest(requests); next !== null; next = takeRequest(requests)) {
      requests = next.rest;
      const words = applyLimits(provider, next.words, isResp3);
      isResp3 ||= /^hello,3/i.test(words.join());
      isMonitor ||= /^monitor$/i.test(words.join());
      upstream.write(`*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`, "latin1");
    }
  });
  upstream.on("data", (bytes: Buffer) => {
    if (!isMonitor || provider.printMonitorLine === undefined) return void client.write(bytes);
    const lines = (partialLine + bytes.toString("latin1")).split("\r\n");
    partialLine = lines.pop() ?? "";
    for (const line of lines)
      client.write(`${line === "+OK" ? line : provider.printMonitorLine(line.slice(1))}\r\n`, "latin1");
  });
}

/** A script produces each changed reply, so that the replies stay in order without being parsed. */
function applyLimits(provider: Provider, words: string[], isResp3: boolean): string[] {
  const request = words.join(" ").toUpperCase();
  const refuse = (reason: string) => ["EVAL", "return redis.error_reply(ARGV[1])", "0", `ERR ${reason}`];
  if (provider.refuses.test(request)) return refuse(`unknown command '${words[0]}'`);
  if (provider.tracksOnlyOverResp3 && request.startsWith("CLIENT TRACKING")) {
    if (!isResp3) return refuse("Client tracking is not supported when using RESP2");
    if (request.includes(" REDIRECT ")) return refuse("syntax error");
  }
  if (provider.needsKeysInScripts && request.startsWith("EVAL") && words[2] === "0")
    return refuse("Lua scripts without any input keys are not supported.");
  if (provider.refusesInfoInScripts && /^(EVAL|SCRIPT) /.test(request))
    return words.map((word) => word.replaceAll("'INFO'", "'FORBIDDEN'"));
  if (provider.infoEdits && request.startsWith("INFO"))
    return ["EVAL", EDIT_INFO, "0", words[1] ?? "default", ...provider.infoEdits.flat()];
  return words;
}

/** @returns null until the first request is complete */
function takeRequest(text: string): { words: string[]; rest: string } | null {
  const [header, count] = /^\*(\d+)\r\n/.exec(text) ?? [];
  if (header === undefined) return null;
  const words: string[] = [];
  let at = header.length;
  while (words.length < Number(count)) {
    const from = text.indexOf("\n", at) + 1;
    const to = from + Number(text.slice(at + 1, from));
    if (from === 0 || to + 2 > text.length) return null;
    words.push(text.slice(from, to));
    at = to + 2;
  }
  return { words, rest: text.slice(at) };
}
