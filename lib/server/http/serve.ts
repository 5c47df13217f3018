// Runs Next in this process, so that one signal handler can end everything in order. `next start` has a signal handler
// of its own, which waits for open event streams. Next calls instrumentation.ts, which starts the runtime and puts its handle on globalThis.

import { createServer, type Server, type ServerResponse } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { type Config, consoleUrl, isInImage } from "@/lib/config";
import { addBasePath, refuseOwnPath, removeBasePath } from "./base-path";
import { redirectToCluster } from "./cluster-pages";
import { getConsoleHandle, noteOwnServer } from "./console-handle";
import { printError } from "./errors";
import { listen, requireFreePort, type StartCommand } from "./listen";
import { loadPages } from "./load-pages";
import { acceptNextConnection, admitRequest } from "./priority";
import { identifyClient, trustIn } from "./proxies";
import {
  leadToLogin,
  mustLogIn,
  notePage,
  refuseForeignName,
  refuseForwarded,
  refuseMalformed,
  refuseStopping,
  setRequestId,
} from "./requests";
import { setContentPolicy } from "./security-headers";

/** The path contains the id of a lock, which can be long. */
const HEAD_BYTES_MAX = 256 * 1024;
/**
 * For how long an unused connection stays open, milliseconds: longer than proxies use it for, which is 60 s for most. A request that they send while it is
 * closed gets no answer, and people do not know whether their action was done.
 */
const IDLE_MS = 75_000;
/** Longest time to stop, milliseconds: Docker kills after ten seconds. */
const STOP_MS_MAX = 8000;
/** Time to send the last answers when the console stops, milliseconds. */
const SEND_MS_MAX = 500;
/** npm forwards Ctrl-C, so it arrives twice. Signals within this interval count as one. */
const SAME_SIGNAL_MS = 500;
const PEER_GONE_CODES = ["ECONNRESET", "ECONNABORTED", "EPIPE", "ERR_STREAM_PREMATURE_CLOSE", "ABORT_ERR"];

/** The installation that runs the program: a checkout or the installed package. */
export interface Host {
  /** The folder that contains package.json and `.next`. */
  readonly root: string;
  readonly installed: boolean;
  /** How a user runs an installed console. */
  readonly program?: string;
  readonly dev: boolean;
  /** Provides what serving with these settings needs, such as redis-server and the built pages. May take minutes. */
  prepare(config: Config): Promise<void>;
}

/** Serves the console, and exits the process after a signal or a fatal error. */
export async function serve(config: Config, host: Host): Promise<never> {
  const script = host.dev ? "dev" : "start";
  const command = host.installed ? "npx" : script;
  try {
    // A checkout may have to build first, so report an unusable port before that.
    await requireFreePort(config, command);
    await host.prepare(config);
  } catch (error) {
    printError(error);
    process.exit(1);
  }
  await startServer(config, host, command);
  return new Promise(() => undefined);
}

async function startServer(settings: Config, { root, dev }: Host, command: StartCommand): Promise<void> {
  const { host, port, basePath } = settings;
  const publicUrl = settings.isPublicUrlSet ? new URL(settings.publicUrl) : null;
  const isTrusted = trustIn(settings.trustedProxies);
  const server = createServer({ maxHeaderSize: HEAD_BYTES_MAX, keepAliveTimeout: IDLE_MS });
  const end = endInOrder(server);
  // In development Next shows such errors in the page and continues.
  if (!dev) endOnCrash(end.stop);
  try {
    if (!dev) refuseOwnPath(root, basePath);
    // In development, Next compiles each page at its first visit.
    noteOwnServer({ loadPages: async () => (dev ? undefined : loadPages(root)) });
    Object.assign(globalThis, { redlockBasePath: basePath });
    // The part of Next that is not built reads it here. Without it, `usePathname` would have the path while the server renders.
    process.env.__NEXT_ROUTER_BASEPATH = basePath;
    const actualPort = await listen(server, { host, port }, command);
    // The record names a console by its host and port, which must be its own.
    process.env.PORT = String(actualPort);
    const ready = prepareNext(root, { dev, host, port: actualPort, server });
    // Requests that arrive before Next is ready wait for it.
    const readyOrEnding = Promise.race([ready, end.begun]);
    server.on("connection", acceptNextConnection);
    server.on("request", (request, response) => {
      end.follow(response);
      setRequestId(request, response);
      setContentPolicy(request, response, { dev });
      request.url = removeBasePath(request.url ?? "/", basePath);
      // Once for the name in the address, which a foreign site cannot forge, and once for that which the proxy names.
      if (refuseForeignName(request, response, settings) || refuseForwarded(request, response, settings)) return;
      identifyClient(request, isTrusted, publicUrl);
      if (refuseForeignName(request, response, settings) || refuseMalformed(request, response)) return;
      const page = notePage(request);
      request.url = addBasePath(request.url, basePath);
      const answer = async () => {
        await readyOrEnding;
        await admitRequest(request, response, page);
        if (end.hasBegun()) refuseStopping(request, response);
        else if (await mustLogIn(request, page)) leadToLogin(response, basePath, page);
        else if (!(await redirectToCluster(request, response, page, settings))) await (await ready)(request, response);
      };
      answer().catch(() => response.destroy());
    });
    await ready;
    await getConsoleHandle()?.ready;
    if (!end.hasBegun()) printAddress(consoleUrl({ host, port: actualPort }) + basePath);
  } catch (error) {
    printError(error);
    await end.stop(1);
  }
}

/** Scripts read the address from standard output. In a container, that stream is a part of the log. */
function printAddress(url: string): void {
  const line = `Redlock Console: ${url}`;
  if (isInImage()) console.log(line);
  else process.stdout.write(`${line}\n`);
}

async function prepareNext(
  root: string,
  { dev, host, port, server }: { dev: boolean; host: string; port: number; server: Server },
) {
  process.env.NEXT_TELEMETRY_DISABLED = "1";
  const { default: next } = await import("next");
  const app = next({ dev, dir: root, hostname: host, port, httpServer: server });
  await app.prepare();
  return app.getRequestHandler();
}

/**
 * Handles signals: refuses further requests, stops the runtime, and exits. A second signal exits at once, since every answered action has already
 * been recorded.
 */
function endInOrder(server: Server) {
  const open = new Set<ServerResponse>();
  let firstAt: number | null = null;
  const { promise: begun, resolve: begin } = Promise.withResolvers<void>();
  const stop = async (code: number): Promise<void> => {
    if (firstAt !== null) {
      if (performance.now() - firstAt > SAME_SIGNAL_MS) process.exit(code || 130);
      return;
    }
    firstAt = performance.now();
    begin();
    setTimeout(() => process.exit(1), STOP_MS_MAX);
    try {
      await getConsoleHandle()?.shutdown();
    } catch (error) {
      printError(error);
    }
    await sent(open);
    server.closeAllConnections();
    process.exit(code);
  };
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => stop(0));
  return {
    stop,
    begun,
    hasBegun: () => firstAt !== null,
    /** The end waits for this answer. */
    follow(response: ServerResponse): void {
      open.add(response);
      response.once("close", () => open.delete(response));
    },
  };
}

async function sent(responses: ReadonlySet<ServerResponse>): Promise<void> {
  const closed = [...responses].map((response) => new Promise((resolve) => response.once("close", resolve)));
  await Promise.race([Promise.all(closed), sleep(SEND_MS_MAX)]);
}

/** After an unexpected error the state in memory may be wrong, including the holders of locks. */
function endOnCrash(stop: (code: number) => void): void {
  const onError = (error: unknown) => {
    printError(error);
    if (!isPeerGone(error)) stop(1);
  };
  process.on("uncaughtException", onError);
  process.on("unhandledRejection", onError);
}

/** Whether the client closed its connection during an answer, which must not stop the console. */
function isPeerGone(error: unknown): boolean {
  const { name, code = "" } = (error ?? {}) as Partial<NodeJS.ErrnoException>;
  return name === "AbortError" || name === "ResponseAborted" || PEER_GONE_CODES.includes(code);
}
