import { type Bytes, bytesOf, isText } from "./bytes";
import { LOCK_LIKE_NAME } from "./helper-keys";
import {
  type KeySample,
  type Layout,
  MUTEX_WITHOUT_TTL,
  type StringLayout,
  stringLayout,
  type WaiterSource,
} from "./layout";
import { isoTime, uuid1Ms } from "./times";

// Clients whose value is a random token. It can only be recognized by its format, which several clients share.
// Identifiers and hashes in caches have the same formats, so such a key counts as a lock only if it expires, has a
// lock-like name, or has the same value on several masters (`if_agreed`).

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const YEAR_MS = 365.25 * DAY_MS;
/** A version 1 UUID contains a time. If that is outside 2015 to 2045, the token is random and only looks like one. */
const [UUID1_FROM_MS, UUID1_TO_MS] = [45 * YEAR_MS, 75 * YEAR_MS];

/** Length of a bsm/redislock token. The caller's own metadata may follow it in the value. */
const REDISLOCK_TOKEN_LENGTH = 22;
const BASE64 = /^[\w+/-]+={0,2}$/;
/**
 * Common lengths of other random tokens. Their part after `REDISLOCK_TOKEN_LENGTH` is short enough to look like
 * metadata by chance.
 */
const RANDOM_TOKEN_LENGTHS: readonly number[] = [27, 32];

const randomToken = (layout: StringLayout) => stringLayout({ ...layout, counts: "if_agreed" });

export const REDIS_PY_TOKEN: Partial<StringLayout> = {
  // A version 1 UUID without dashes: version digit 1 at position 13, variant digit at 17.
  value: /^[0-9a-f]{12}1[0-9a-f]{3}[89ab][0-9a-f]{15}$/,
  isLikely: hasPlausibleTime,
  holder: ([value]) => describeUuid1(value),
  holderProcess: ([value]) => describeUuid1Host(value),
};

/** Random tokens in hexadecimal digits: node-redlock and its relatives, this engine, redlock4j. */
export const hexTokens: readonly Layout[] = [
  stringLayout({
    id: "redis-py",
    locksOn: "one_server",
    label: "redis-py Lock",
    confidence: "probable",
    usage: { ...MUTEX_WITHOUT_TTL, ttlOption: "the `timeout` of redis-py's lock" },
    ...REDIS_PY_TOKEN,
  }),
  randomToken({
    id: "redlock4j",
    locksOn: "majority",
    label: "this engine, redlock4j",
    confidence: "probable",
    value: /^[0-9a-f]{40}$/,
    // Its fair lock stores the waiters in another key, including the holder.
    wake: (key, value) => [{ kind: "remove", key: `${bytesOf(key)}:queue`, element: value }],
    waiters: (key) => ({
      sources: [engineQueue(key), { kind: "sorted_set", key: `${bytesOf(key)}:queue` }],
      isComplete: false,
      note: "From the fair lock queue of redlock-console or redlock4j, which other clients do not use.",
      nameOf: describeEngineWaiter,
    }),
  }),
  randomToken({
    id: "redlock-hex",
    label: "node-redlock, redis-py or compatible",
    confidence: "probable",
    value: /^[0-9a-f]{32}$/,
    // Recent versions of redis-py write this format, and node-redlock always sets a TTL.
    usage: { ttlOption: "the library's option (`timeout` in redis-py)" },
    waiters: (key) => ({
      sources: [engineQueue(key)],
      isComplete: false,
      note: "From redlock-console's fair lock queue, which other clients do not use.",
      nameOf: describeEngineWaiter,
    }),
  }),
];

/** Random tokens in base64 and other alphabets: redsync, bsm/redislock, @redis-kit/lock, redlock-py, old Symfony, rslock. */
export const alphabetTokens: readonly Layout[] = [
  randomToken({ id: "redsync", label: "redsync (Go)", confidence: "probable", value: /^[A-Za-z0-9+/]{22}==$/ }),
  randomToken({
    id: "redlock-py",
    label: "redlock-py, @redis-kit/lock or bsm/redislock",
    confidence: "possible",
    value: /^[A-Za-z0-9]{22}$/,
  }),
  randomToken({ id: "redis-kit", label: "@redis-kit/lock", confidence: "probable", value: /^[A-Za-z0-9+/]{22}$/ }),
  randomToken({
    id: "bsm-redislock",
    locksOn: "one_server",
    label: "bsm/redislock (Go)",
    confidence: "possible",
    // 16 bytes, so the last character has only two significant bits. The caller's metadata may follow.
    value: /^(?=[\w-]*[A-Z])[\w-]{21}[AQgw]([ -~]*)$/,
    isLikely: ({ key, value }) => value.length === REDISLOCK_TOKEN_LENGTH || LOCK_LIKE_NAME.test(key),
    holder: ([value, metadata = ""]) => (isCallerMetadata(metadata, value) ? metadata : null),
  }),
  randomToken({
    id: "symfony-string",
    label: "Symfony Lock before 5.2",
    confidence: "probable",
    value: /^[A-Za-z0-9+/]{43}=$/,
  }),
  randomToken({
    id: "rslock",
    label: "rslock (Rust)",
    confidence: "possible",
    // 20 random bytes are hardly ever text, in any language. Python caches store pickles, which can have this length.
    value: /^(?!\x80.*\.$).{20}$/s,
    isLikely: ({ value }) => !isText(value),
  }),
];

/** UUID tokens, shared by half a dozen clients. */
export const uuidTokens: readonly Layout[] = [
  randomToken({
    id: "redlock-uuid",
    mayReturn: true,
    label: "UUID client (redis-semaphore, ioredis-lock, redlock-rb, aioredlock, Spring)",
    confidence: "possible",
    value: /^[0-9a-f]{8}-[0-9a-f]{4}-[1-7][0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/i,
    wake: (key) =>
      springRegistries(key).flatMap((registry) => [
        { kind: "publish", channel: `${registry}-channel`, message: bytesOf(key) },
        { kind: "publish", channel: `${registry}-channel:${bytesOf(key)}`, message: bytesOf(key), isPattern: true },
      ]),
    waiters(key) {
      const registries = springRegistries(key);
      if (registries.length === 0) return null;
      return {
        sources: registries.map((registry) => ({
          kind: "subscribers",
          channel: `${registry}-channel`,
          isShared: true,
        })),
        isComplete: false,
        note: "Subscribers of Spring's lock registry may be waiting for any of its locks.",
        nameOf: () => null,
      };
    },
  }),
];

/** The most colon-separated segments that the name of a Spring lock registry is assumed to have. */
const REGISTRY_WORDS_MAX = 4;

/**
 * Possible names of the lock registry of Spring Integration, whose keys are `<registry>:<lock>`. With pub/sub it listens on `<registry>-channel`, or
 * in later versions on the pattern `<registry>-channel:*`, and the server does not report who listens to a pattern. No other client listens there, so
 * an unnecessary message does no harm.
 */
function springRegistries(key: string): readonly Bytes[] {
  const words = bytesOf(key).split(":");
  return words.slice(1, REGISTRY_WORDS_MAX + 1).map((_, index) => words.slice(0, index + 1).join(":"));
}

function engineQueue(key: string): WaiterSource {
  return { kind: "sorted_set", key: `redlock:{guard}:queue:${bytesOf(key)}` };
}

/**
 * Labels an entry of this engine's fair queue; null for an entry of another format. `since` is the entry's score: when
 * it began to wait, on the clocks of the nodes.
 */
function describeEngineWaiter(entry: Bytes, since: number | null): string | null {
  const [, client, number] = /^([0-9a-f]{8})[0-9a-f]{8}-(\d+)$/.exec(entry) ?? [];
  return client === undefined ? null : `client ${client}, wait ${number}, since ${isoTime(since ?? Number.NaN)}`;
}

/**
 * Whether the time in a version 1 UUID fits a recent acquire. One random token in 64 has the digits of such a UUID, but
 * its time lies anywhere in 3,650 years.
 */
function hasPlausibleTime({ value, at, hasExpiry, remainingMs }: KeySample & { readonly value: Bytes }): boolean {
  const madeAt = uuid1Ms(value);
  if (at === undefined) return madeAt > UUID1_FROM_MS && madeAt < UUID1_TO_MS;
  const ageMsMax = hasExpiry ? DAY_MS + (remainingMs ?? 0) : YEAR_MS;
  return madeAt > at - ageMsMax && madeAt < at + HOUR_MS;
}

/** Whether what follows a token of bsm/redislock is the caller's metadata, not the rest of a longer random token. */
function isCallerMetadata(metadata: string, value: string): boolean {
  if (!BASE64.test(value)) return /^(?:[{["]|[A-Z]?[a-z]{2}[a-z\d_-]*[ .,:=@])/.test(metadata);
  return !RANDOM_TOKEN_LENGTHS.includes(value.length) && /^[a-z]{3,}(?:[-_][a-z\d]+)+$/.test(metadata);
}

function describeUuid1(value: string): string {
  const since = `since ${isoTime(uuid1Ms(value))}`;
  const host = describeUuid1Host(value);
  return host === null ? since : `${host}, ${since}`;
}

function describeUuid1Host(value: string): string | null {
  const octets = value.slice(20).match(/../g) ?? [];
  // The multicast bit marks a random node ID, which Python generates per process when it finds no MAC address.
  const isRandom = (Number.parseInt(octets[0] ?? "", 16) & 1) === 1;
  return isRandom ? null : `MAC ${octets.join(":")}`;
}
