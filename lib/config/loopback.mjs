/**
 * Whether only programs of this machine can reach `host`.
 *
 * @param {string} host name or address, without a port; IPv6 with or without brackets
 * @returns {boolean}
 */
export function isLoopback(host) {
  const name = host.toLowerCase().replace(/^\[|\]$/g, "");
  return name === "localhost" || name.endsWith(".localhost") || name === "::1" || /^127(\.\d{1,3}){3}$/.test(name);
}
