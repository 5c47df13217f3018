import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { labClientName } from "@/lib/contract";
import type { EventOf } from "./intervals";

const LINE_CHARS_MAX = 512;

/** A write that a ledger has received. */
type LedgerWrite = Pick<EventOf<"write">, "client" | "fence" | "isAccepted" | "text">;

export interface Ledger {
  readonly port: number;
  close(): void;
}

/**
 * Opens a small resource that is protected by a lock: takes writes over a socket, like a database.
 *
 * One line per write, `client fence`, with `-` for no fence. The reply is `+written`, or `-` and the reason. With fencing it refuses a number
 * below the highest it has received, in the same step in which it would take the write, like `UPDATE … WHERE fence <= $1`.
 *
 * @param onWrite called for each write, when it is accepted or refused
 */
export async function openLedger(isFenced: boolean, onWrite: (write: LedgerWrite) => void): Promise<Ledger> {
  const write = writer(isFenced);
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    let line = "";
    socket.on("error", () => socket.destroy());
    socket.on("close", () => sockets.delete(socket));
    socket.on("data", (bytes) => {
      line += bytes.toString("utf8");
      if (line.length > LINE_CHARS_MAX) socket.destroy();
      if (!line.includes("\r\n")) return;
      const done = write(line.trim());
      line = "";
      onWrite(done);
      socket.end(`${done.isAccepted ? "+" : "-"}${done.text}\r\n`);
    });
  });
  server.listen({ port: 0, host: "127.0.0.1" });
  await once(server, "listening");
  server.unref();
  return {
    port: (server.address() as AddressInfo).port,
    close() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

function writer(isFenced: boolean): (line: string) => LedgerWrite {
  let highest = Number.NEGATIVE_INFINITY;
  let last: string | null = null;
  return (line) => {
    const [client = "", number = "-"] = line.split(" ");
    const fence = number === "-" ? null : Number(number);
    if (isFenced && (fence === null || !(fence >= highest))) {
      const why = fence === null ? "no fencing token" : "stale fencing token";
      return { client, fence, isAccepted: false, text: `rejected, ${why}` };
    }
    const over = last === null || last === client ? "" : `, overwriting ${labClientName(last)}'s value`;
    if (fence !== null) highest = Math.max(highest, fence);
    last = client;
    return { client, fence, isAccepted: true, text: `written${over}` };
  };
}
