// The network between one worker and one master. It delays each request at random, so that workers who start together
// reach the masters in different orders and split the vote.

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { sleep } from "../../support/bench";

const DELAY_MS_MAX = 10;

export interface Link {
  readonly port: number;
  /** Its connections so far, as the master sees them. */
  readonly addresses: readonly string[];
  /** Adds this delay to each later request. */
  setDistance(ms: number): void;
  close(): void;
}

export async function openLink(masterPort: number): Promise<Link> {
  const addresses: string[] = [];
  const sockets = new Set<Socket>();
  let distanceMs = 0;
  const server = createServer({ noDelay: true }, (worker) => {
    const master = connect({ port: masterPort, host: "127.0.0.1", noDelay: true });
    master.on("connect", () => addresses.push(`${master.localAddress}:${master.localPort}`)).pipe(worker);
    let sent = Promise.resolve();
    worker.on("data", (chunk) => {
      const delayed = sleep(distanceMs + DELAY_MS_MAX * Math.random());
      sent = Promise.all([sent, delayed]).then(() => void master.write(chunk));
    });
    worker.on("close", () => void sent.then(() => master.end()));
    for (const socket of [worker, master]) sockets.add(socket.on("error", () => worker.destroy()));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    addresses,
    setDistance(ms) {
      distanceMs = ms;
    },
    close() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
