import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { pipeline } from "node:stream/promises";

/** An HTTP proxy that sends each request to the next port. @returns its own port */
export async function startRoundRobin(ports: readonly number[], defer: (stop: () => void) => void): Promise<number> {
  let requests = 0;
  const server = createServer((incoming, outgoing) => {
    const { method, headers, url: path } = incoming;
    const fail = (): void => void outgoing.destroy();
    requests += 1;
    const port = ports[requests % ports.length];
    const upstream = request({ host: "127.0.0.1", port, method, path, headers, agent: false }, (response) => {
      pipeline(response, outgoing.writeHead(response.statusCode ?? 502, response.headers)).catch(fail);
    });
    incoming.pipe(upstream.on("error", fail));
  });
  server.keepAliveTimeout = 120_000;
  await once(server.listen(0, "127.0.0.1"), "listening");
  defer(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}
