// Rewrites the schemes and options of other Redis clients to ours.

const SCHEMES: Readonly<Record<string, string>> = { valkey: "redis", valkeys: "rediss", tcp: "redis", tls: "rediss" };
const QUERY = /\?([^#@]+)(?=#[^@]*$|$)/;

/** The patterns for names match them in lowercase and without separators, because each client has its own spelling. */
const TUNING_WORD = /timeout|retry|retries|backoff|reconnect|pool|idle|keepalive|interval|buffer|pipelin|persistent/;
const TUNING_NAME =
  /^((max|min)\w*conn(ection)?s|connmaxlifetime\w*|maxconnage|maxredirect\w+|(client|connection)?name|lib(rary)?(name|version)|(decode|encoding)\w*|charset|(tcp)?nodelay|lazy(connect)?|enable(readycheck|offlinequeue)|abortconnect|allowadmin|(client|parser)class|driver)$/;
/** An option with one of these words may change the security or the target, whatever else its name has. */
const CONNECTING_WORD = /ssl|tls|cert|verif|secur|auth|pass|user|token|host|addr|port|proxy|database|db$|master/;
/** The console chooses the address family and the protocol version by itself. */
const NEGOTIATED = /^(family=[046]|protocol(version)?=(resp)?[23])$/i;
const TLS_OPTION = /^((use|enable)?(tls|ssl)(enabled)?|secure|scheme)$/;
const DATABASE_ALIAS = /^(database|dbindex)=/i;
const VERIFICATION_ON =
  /^(ssl_cert_reqs=(cert_)?required|(ssl_check_hostname|reject_?unauthorized|verify_?peer)=(true|1|full)|skip_?verify=(false|0))$/i;
const VERIFICATION_OFF =
  /[?&][\w.[%]*((cert_reqs|check_hostname|verify_?(peer|peer_name|mode)|reject_?unauthorized)(\]|%5D)?=((cert_)?none|false|0)|(skip_?verify|insecure)(=true|=1)?)([&#]|$)/i;

export const ALWAYS_VERIFIED =
  "certificate verification cannot be turned off. Remove that option, and pin a self-signed certificate with rediss://host:port?fingerprint=SHA256.";

export const KEY_PREFIX_REFUSED =
  "the console uses full key names, and adds no prefix. Remove that option; to see only those keys, use a key pattern such as PREFIX*.";

/** Replaces aliases, and removes the options that tune another client or ask for what the console does anyway. Unknown ones stay, and are refused. */
export function normalizeUrl(url: string): string {
  const renamed = url
    .replace(/^(valkeys?|tcp|tls)(?=:\/\/)/i, (scheme) => SCHEMES[scheme.toLowerCase()] ?? scheme)
    .replace(/^unix:(\/\/|(?=\/))/i, "redis+unix://");
  const options = listOptions(renamed);
  const wantsTls = options.some(({ name, value }) => TLS_OPTION.test(name) && readTlsOption(value));
  const secured = wantsTls ? renamed.replace(/^(redis|sentinel):/i, "$1s:") : renamed;
  const isTls = /^(rediss|sentinels):/i.test(secured);
  const kept = options
    .filter(({ name, value }) =>
      TLS_OPTION.test(name) ? readTlsOption(value) !== isTls : !isTuningOption(name, value),
    )
    .filter(({ text }) => text !== "" && !(isTls && VERIFICATION_ON.test(text)))
    .map(({ text }) => text.replace(DATABASE_ALIAS, "db="));
  return secured.replace(QUERY, () => (kept.length === 0 ? "" : `?${kept.join("&")}`));
}

/** @param url normalized @returns why an option of another client cannot be followed; null if there is no specific advice */
export function findOptionProblem(url: string): string | null {
  if (VERIFICATION_OFF.test(url)) return ALWAYS_VERIFIED;
  const names = listOptions(url).map(({ name }) => name);
  if (names.some((name) => TLS_OPTION.test(name)))
    return "its TLS option is unclear or contradicts the scheme. Remove it, and use rediss:// for TLS or redis:// without.";
  return names.some((name) => /^((key)?prefix|namespace)$/.test(name)) ? KEY_PREFIX_REFUSED : null;
}

/** Whether an option changes neither where a client connects, nor as whom, nor how securely. */
export function isTuningOption(written: string, value: string): boolean {
  const name = normalizeName(written);
  // Any other character may be a mistyped separator, with another option or node after it.
  if (!/^\w+$/.test(name) || !/^[\w.:%+-]*$/.test(value)) return false;
  if (NEGOTIATED.test(`${name}=${value}`) || TUNING_NAME.test(name)) return true;
  return TUNING_WORD.test(name) && !CONNECTING_WORD.test(name);
}

/** @param value a boolean or a scheme @returns whether it asks for TLS; undefined if it is neither */
export function readTlsOption(value: string): boolean | undefined {
  if (/^(true|1|yes|on|tls|ssl|rediss)$/i.test(value)) return true;
  return /^(false|0|no|off|tcp|redis)$/i.test(value) ? false : undefined;
}

function listOptions(url: string): { text: string; name: string; value: string }[] {
  return (QUERY.exec(url)?.[1]?.split("&") ?? []).map((text) => {
    const [name = "", ...value] = text.split("=");
    return { text, name: normalizeName(name), value: value.join("=") };
  });
}

function normalizeName(name: string): string {
  return name.toLowerCase().replace(/[_.-]/g, "");
}
