import { isIP, type Socket } from "node:net";
import type { Send } from "./reply";

/** host:port, with brackets around an IPv6 address. */
export function addressOf(host: string, port: number): string {
  return isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`;
}

/** TLS allows server name indication only for host names, not for addresses. */
export function serverName(host: string): { readonly servername?: string } {
  return isIP(host) === 0 ? { servername: host } : {};
}

/**
 * Whether a connection leads directly to the server: client and server see the same two addresses.
 *
 * A direct connection closes when the server restarts, so its run_id has to be checked only once. A proxy can pass the next command to another server
 * at any time. The result is false where addresses are translated, or the user may not run CLIENT INFO. Votes are then a little slower.
 */
export async function isDirect(send: Send, socket: Socket): Promise<boolean> {
  const ours = [endOf(socket.localAddress, socket.localPort), endOf(socket.remoteAddress, socket.remotePort)];
  const reply = await send("CLIENT", "INFO");
  if (reply.kind !== "answer") return false;
  // id=7 addr=127.0.0.1:51234 laddr=127.0.0.1:6379 fd=10 …
  const words = String(reply.value).split(" ");
  return words.includes(`addr=${ours[0]}`) && words.includes(`laddr=${ours[1]}`);
}

/** In the format of the server. */
function endOf(address = "", port = 0): string {
  const plain = address.replace(/^::ffff:(?=\d+\.)/, "");
  return plain.includes(":") ? `[${plain}]:${port}` : `${plain}:${port}`;
}
