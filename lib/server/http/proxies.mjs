// Which client sent a request that came through proxies.

import { BlockList, isIP } from "node:net";
import { listItems } from "../../config/quotes.mjs";

/**
 * Reads REDLOCK_TRUSTED_PROXIES.
 *
 * @param {string | null} text
 * @param {string[]} errors gets a sentence for each wrong item
 * @returns {string[]} addresses and networks
 */
export function readProxies(text, errors) {
  return listItems(text ?? "").filter((item) => {
    const [address, bits] = item.split("/");
    const bitsMax = { 4: 32, 6: 128 }[isIP(address)] ?? 0;
    if (bitsMax > 0 && (bits === undefined || (/^\d{1,3}$/.test(bits) && Number(bits) <= bitsMax))) return true;
    errors.push(
      `REDLOCK_TRUSTED_PROXIES has "${item}": write the address of a proxy, or a network, as in 10.0.0.7 or 10.0.0.0/8.`,
    );
    return false;
  });
}

/**
 * @param {readonly string[]} proxies as `readProxies` returned them
 * @returns {(address: string) => boolean} whether a proxy with this address is trusted
 */
export function trustIn(proxies) {
  const list = new BlockList();
  for (const item of proxies) {
    const [address, bits] = item.split("/");
    const family = `ipv${isIP(address)}`;
    if (bits === undefined) list.addAddress(address, family);
    else list.addSubnet(address, Number(bits), family);
  }
  return (address) => isIP(address) !== 0 && list.check(address, `ipv${isIP(address)}`);
}

/**
 * Replaces what a request says of its client by what is known: `X-Forwarded-For`, `-Proto` and `-Host` count only from trusted proxies. Afterwards they
 * have one value each, and `Host` is the name that the client used, so that every later check has the same answer. `clientOf` in lib/server reads them.
 *
 * @param {import("node:http").IncomingMessage} request
 * @param {ReturnType<typeof trustIn>} isTrusted
 */
export function identifyClient({ headers, socket }, isTrusted) {
  let address = plain(socket.remoteAddress ?? "");
  const before = valuesOf(headers["x-forwarded-for"]);
  let proxies = 0;
  while (isTrusted(address)) {
    proxies += 1;
    if (before.length === 0) break;
    address = plain(before.pop());
  }
  // A proxy replaces the value, or adds its own at the end. What stands before those of the trusted proxies is from the client.
  const forwarded = (name) => (proxies === 0 ? undefined : valuesOf(headers[name]).slice(-proxies)[0]);
  const protocol = forwarded("x-forwarded-proto") ?? (socket.encrypted ? "https" : "http");
  const host = forwarded("x-forwarded-host") ?? headers.host;
  for (const name of Object.keys(headers)) if (/^(x-)?forwarded/.test(name)) delete headers[name];
  headers["x-forwarded-for"] = address;
  headers["x-forwarded-proto"] = protocol.toLowerCase() === "https" ? "https" : "http";
  if (host === undefined) return;
  headers["x-forwarded-host"] = host;
  headers.host = host;
}

function valuesOf(header = "") {
  return String(header)
    .split(",")
    .map((value) => value.trim())
    .filter((value) => value !== "");
}

/** Without the port that some proxies add, and IPv4 in its own form. */
function plain(address) {
  const bare = /^\[(.+)\](:\d+)?$/.exec(address)?.[1] ?? address.replace(/^([\d.]+):\d+$/, "$1");
  return bare.replace(/^::ffff:(?=[\d.]+$)/i, "");
}
