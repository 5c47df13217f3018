import { once } from "node:events";
import { type AddressInfo, createServer, type Server } from "node:net";
import { acceptsConnections } from "@/lib/embedded";
import { BootError } from "../env";

interface Address {
  readonly host: string;
  readonly port: number;
}

/** The npm script that started the console, or "npx" for the installed command. */
export type StartCommand = "start" | "dev" | "npx";

/**
 * Checks that the port can be used.
 *
 * @param place port 0: any free one
 * @throws BootError taken, forbidden, or no such address
 */
export async function requireFreePort(place: Address, verb: StartCommand): Promise<void> {
  const probe = createServer();
  await listen(probe, place, verb);
  const { address } = probe.address() as AddressInfo;
  await new Promise((resolve) => probe.close(resolve));
  const host = address === "0.0.0.0" || address === "::" ? "127.0.0.1" : address;
  if (place.port !== 0 && (await acceptsConnections(host, place.port)))
    throw new BootError(portSentence("EADDRINUSE", place, verb));
}

/**
 * Starts to listen, or rejects with a sentence.
 *
 * @returns the port, also when 0 was requested
 */
export async function listen(server: Server, { host, port }: Address, verb: StartCommand): Promise<number> {
  server.listen({ host: host.replace(/^\[|\]$/g, ""), port });
  await once(server, "listening").catch((error: NodeJS.ErrnoException) => {
    throw new BootError(portSentence(error.code, { host, port }, verb));
  });
  return (server.address() as AddressInfo).port;
}

/** @param code of the failed listen */
export function portSentence(code: string | undefined, { host, port }: Address, verb: StartCommand): string {
  const free = port < 1024 || port > 65_000 ? 3001 : port + 1;
  const command = verb === "start" ? "npm start" : `npm run ${verb}`;
  const other = verb === "npx" ? `npx --no-install redlock-console --port ${free}` : `PORT=${free} ${command}`;
  switch (code) {
    case "EADDRINUSE":
      return `Port ${port} is already in use. A console may already run there, or another program. To use another port: ${other}`;
    case "EACCES":
      return `Permission denied for port ${port} (ports below 1024 require root). Use another port: ${other}`;
    case "EADDRNOTAVAIL":
    case "ENOTFOUND":
    case "EAI_AGAIN":
      return `HOST is ${host}, which is not an address of this machine. Unset it to use 127.0.0.1.`;
    default:
      return `Cannot listen on ${host}, port ${port} (${code}). Use another port: ${other}`;
  }
}
