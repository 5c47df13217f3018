import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

const LOOPBACK = "127.0.0.1";

/** The host that a disguised client seems to have. It is as long as the real one, so replies keep their lengths. */
export const DISGUISED_HOST = "192.0.2.7";

/** A proxy whose clients see another address for chosen connections of the server. Not every system has a second loopback address. */
export interface AddressProxy {
  readonly port: number;
  /** @param socket connected to the server itself */
  disguise(socket: Socket): void;
  close(): void;
}

export async function startAddressProxy(serverPort: number): Promise<AddressProxy> {
  const disguised = new Set<number | undefined>();
  const sockets = new Set<Socket>();
  const rewrite = (chunk: string): string =>
    chunk.replace(/127\.0\.0\.1:(\d+)/g, (address, port) =>
      disguised.has(Number(port)) ? `${DISGUISED_HOST}:${port}` : address,
    );
  const proxy = createServer({ noDelay: true }, (client) => {
    const server = connect({ host: LOOPBACK, port: serverPort, noDelay: true });
    client.pipe(server);
    // An address never spans two lines, and every reply ends with a line break.
    let rest = "";
    server.setEncoding("latin1").on("data", (chunk: string) => {
      const text = rest + chunk;
      const end = text.lastIndexOf("\n") + 1;
      rest = text.slice(end);
      client.write(rewrite(text.slice(0, end)), "latin1");
    });
    for (const socket of [client, server]) {
      sockets.add(socket);
      socket.on("error", () => undefined);
      socket.on("close", () => {
        client.destroy();
        server.destroy();
      });
    }
  });
  await once(proxy.listen(0, LOOPBACK), "listening");
  return {
    port: (proxy.address() as AddressInfo).port,
    disguise: ({ localPort }) => void disguised.add(localPort),
    close() {
      proxy.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
