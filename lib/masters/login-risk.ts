// Sentinels and Clusters keep listing servers that are long gone, and another service may get such an address.

import { type ClientFactory, SAFE_OPTIONS } from "@/lib/engine/redis/node-api";

/** For how long a server that was replaced or is reported as down still gets new logins. */
export const DOWN_LOGIN_MS = 10 * 60_000;

/**
 * Who could get a node's password by taking over an address. `same_ca`: a service whose certificate is from the same
 * authority. `nobody`: there is no password, or the URL says which certificate to expect.
 */
export function findLoginRisk(createClient: ClientFactory): "anyone" | "same_ca" | "nobody" {
  const { options } = createClient({ ...SAFE_OPTIONS, lazyConnect: true });
  const hasPassword = "passwordFile" in options || Boolean(options.password);
  if (!hasPassword || "verifiesIdentity" in options) return "nobody";
  return options.tls === undefined ? "anyone" : "same_ca";
}
