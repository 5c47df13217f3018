import { connect, createServer } from "node:net";
import { releasePort, reservePort } from "./port-notes";

/**
 * Below the ports that operating systems use for outgoing connections (from 32768 on Linux, 49152 elsewhere). Such a port could be taken while its
 * node is stopped.
 */
const PORT_MAX = 32_000;

const CONNECT_TIMEOUT_MS = 1000;

const RANDOM_FROM = 20_000;
const RANDOM_SPAN = 10_000;

/** Ports reserved by this process. */
const taken = new Set<number>();
const avoided = new Set<number>();

/** Keeps this process's servers off these ports. One that took the port of a stopped master would vote in its place. */
export function avoidPorts(ports: readonly number[]): void {
  for (const port of ports) avoided.add(port);
}

/**
 * The first free port from `from` upwards on 127.0.0.1. It is reserved until `givePortBack`, even while nothing listens on it, since a stopped node
 * starts again on its port. Consoles and tests of this user respect that; other programs may still take it.
 */
export async function takePort(from: number): Promise<number> {
  for (let port = from; port <= PORT_MAX; port += 1) {
    if (taken.has(port) || avoided.has(port)) continue;
    taken.add(port);
    if (reservePort(port)) {
      if ((await canListen(port)) && !(await acceptsConnections("127.0.0.1", port))) return port;
      releasePort(port);
    }
    taken.delete(port);
  }
  throw new Error(`No free port between ${from} and ${PORT_MAX} on 127.0.0.1.`);
}

/** A start for such a search where ports are seldom in use. */
export function randomPort(): number {
  return RANDOM_FROM + Math.floor(RANDOM_SPAN * Math.random());
}

/** Ends the reservation. */
export function givePortBack(port: number): void {
  releasePort(port);
  taken.delete(port);
}

/**
 * Whether a program answers at an address of this machine. On macOS and BSD, listening on 127.0.0.1 succeeds beside a
 * program that listens on 0.0.0.0, and takes its local clients.
 */
export function acceptsConnections(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: CONNECT_TIMEOUT_MS });
    const end = (isAccepted: boolean): void => {
      socket.destroy();
      resolve(isAccepted);
    };
    // A socket that is given the same port for its own end connects to itself.
    socket.on("connect", () => end(socket.localPort !== port));
    socket.on("error", () => end(false)).on("timeout", () => end(false));
  });
}

function canListen(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen({ port, host: "127.0.0.1", exclusive: true }, () => server.close(() => resolve(true)));
  });
}
