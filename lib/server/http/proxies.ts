// Which client sent a request that came through proxies.

import type { IncomingMessage } from "node:http";
import { BlockList, isIP } from "node:net";

/**
 * @param proxies validated addresses and CIDR networks
 * @returns whether a proxy with this address is trusted
 */
export function trustIn(proxies: readonly string[]): (address: string) => boolean {
  const list = new BlockList();
  for (const item of proxies) {
    const [address = "", bits] = item.split("/");
    const family = addressFamily(address);
    if (bits === undefined) list.addAddress(address, family);
    else list.addSubnet(address, Number(bits), family);
  }
  return (address) => isIP(address) !== 0 && list.check(address, addressFamily(address));
}

/**
 * Replaces what a request says of its client by what is known: `X-Forwarded-For`, `-Proto` and `-Host` count only from trusted proxies. Afterwards they
 * have one value each, and `Host` is the name that the client used, so that every later check has the same answer. `clientOf` in lib/server reads them.
 */
export function identifyClient(
  { headers, socket }: IncomingMessage,
  isTrusted: ReturnType<typeof trustIn>,
  publicUrl: URL | null,
): void {
  let address = plain(socket.remoteAddress ?? "");
  const before = valuesOf(headers["x-forwarded-for"]);
  let proxies = 0;
  while (isTrusted(address)) {
    proxies += 1;
    if (before.length === 0) break;
    address = plain(before.pop() ?? "");
  }
  // A proxy replaces the value, or adds its own at the end. What stands before those of the trusted proxies is from the client.
  const forwarded = (name: string) => (proxies === 0 ? undefined : valuesOf(headers[name]).slice(-proxies)[0]);
  const protocol = forwarded("x-forwarded-proto") ?? ("encrypted" in socket && socket.encrypted ? "https" : "http");
  const host = forwarded("x-forwarded-host") ?? headers.host;
  // Apache and HAProxy send no protocol by default. A client that forges the name only makes its own cookie `Secure`.
  const names = [host ?? "", ...valuesOf(headers["x-forwarded-host"])];
  const isPublicHttps = publicUrl?.protocol === "https:" && names.some((name) => isHostOf(publicUrl, name));
  for (const name of Object.keys(headers)) if (/^(x-)?forwarded/.test(name)) delete headers[name];
  headers["x-forwarded-for"] = address;
  headers["x-forwarded-proto"] = isPublicHttps || protocol.toLowerCase() === "https" ? "https" : "http";
  if (host === undefined) return;
  headers["x-forwarded-host"] = host;
  headers.host = host;
}

/** Some proxies drop the port. Another port is another way in, such as a port-forward. */
function isHostOf({ hostname, port }: URL, host: string): boolean {
  return [hostname, `${hostname}:${port || 443}`].includes(host.toLowerCase());
}

function addressFamily(address: string): "ipv4" | "ipv6" {
  return isIP(address) === 6 ? "ipv6" : "ipv4";
}

function valuesOf(header: string | string[] = ""): string[] {
  return String(header)
    .split(",")
    .map((value) => value.trim())
    .filter((value) => value !== "");
}

/** Without the port that some proxies add, and IPv4 in its own form. */
function plain(address: string): string {
  const bare = /^\[(.+)\](:\d+)?$/.exec(address)?.[1] ?? address.replace(/^([\d.]+):\d+$/, "$1");
  return bare.replace(/^::ffff:(?=[\d.]+$)/i, "");
}
