import { describe, expect, test } from "vitest";
import { isHelperKey, KNOWN_LAYOUTS, recogniseByAgreement, revokedValue } from "@/lib/masters/layouts";

const UUID = "123e4567-e89b-42d3-a456-426614174000";
const HEX40 = "0a".repeat(20);
/** The first of December 2025, 00:46:40, as redis-py makes a token of it. */
const UUID1 = "32e39800ce4f11f0925a0242ac110002";

function seen(key: string, value: string | null, type = "string") {
  return KNOWN_LAYOUTS.identify({ key, type, value, elements: null, hasExpiry: true });
}

describe("a string is recognised", () => {
  test.each([
    ["orders:42", "8f3a91c21b77d0ab8f3a91c25b77d0ab", "redlock-hex probable either"],
    ["orders:42", UUID1, "redis-py probable one_server"],
    // The digits of a version 1 UUID, but of the year 5236.
    ["orders:42", "32e39800ffff1fff925a0242ac110002", "redlock-hex probable either"],
    ["orders:42", HEX40, "redlock4j probable majority"],
    ["orders:42", "abcdefghijkl1234567890++==", null],
    ["orders:42", "AbCdEfGhIjKlMnOpQrSt+/==", "redsync probable either"],
    ["orders:42", "AbCdEfGhIjKlMnOpQrSt+/", "redis-kit probable either"],
    ["orders:42", "AbCdEfGhIjKlMnOpQrS_-w", "bsm-redislock possible one_server"],
    ["orders:42", "my-article-with-a-slug", null],
    ["orders:lock", "AbCdEfGhIjKlMnOpQrS_-wweb-01, pid 17", "bsm-redislock possible one_server"],
    ["orders:lock", "worker-7d9f8b6c5d-abcdw-17", "lock-word possible either"],
    ["orders:42", "AbCdEfGhIjKlMnOpQrS_-wweb-01, pid 17", null],
    ["orders:42", "AbCdEfGhIjKlMnOpQrStUv", "redlock-py possible either"],
    ["orders:42", UUID, "redlock-uuid possible either"],
    ["orders:42", "\u0000\u0001\u00ffABCDEFGHIJKLMNOPQ", "rslock possible either"],
    // Twenty bytes as well, but text.
    ["name:17", Buffer.from("Zoë van der Berg-Lo").toString("latin1"), null],
    ["orders:42", `${"A".repeat(43)}=`, "symfony-string probable either"],
    ["orders:42", "1764550000000-0.123456789-4711", "redlock-universal-lean probable one_server"],
    ["orders:42", "1764550000000-4fzzzxjylrx-4711", "redlock-universal-lean probable one_server"],
    ["orders:42", "web-01:1764550000000:0123456789abcdef", "redlock-universal-metadata possible either"],
    ["orders:42", `WEB-01_4711_${"0f".repeat(16)}`, "distributed-lock-net certain either"],
    ["orders:42.writer", `WEB-01_4711_${"0f".repeat(16)}`, "distributed-lock-net certain either"],
    ["orders:42.writer", `W_1_${"0f".repeat(16)}_WRITERWAITING`, "distributed-lock-net-writer-waiting certain either"],
    ["job-lock:default:x", `ADDED:2025-12-01T06:00:00.000Z@web-01:${UUID}`, "shedlock certain one_server"],
    ["job-lock:default:x", "ADDED:2025-12-01T06:00:00Z@web-01", "shedlock-key probable one_server"],
    ["redlock:x", UUID, "redlock-key probable either"],
    ["redlock:x", "8f3a91c21b77d0ab8f3a91c25b77d0ab", "redlock-hex probable either"],
    ["redlock:x", "me", "redlock-prefix possible either"],
    ["mutex:x", UUID, "redis-semaphore probable either"],
    ["mutex:x", `${UUID}-suffix`, "redis-semaphore probable either"],
    ["medusa_lock:x", "*", "medusa certain one_server"],
    ["medusa_lock:x", `execute:${UUID}`, "medusa certain one_server"],
    ["medusa_lock:x", "my-service", "medusa certain one_server"],
    [
      "syncguard:x",
      `{"lockId":"abc","expiresAtMs":1,"acquiredAtMs":2,"key":"x","fence":"7"}`,
      "syncguard certain one_server",
    ],
    ["syncguard:x", "{}", "syncguard possible one_server"],
    ["lock:x", "AbCdEfGhIjKlMnOpQrSt+/12", "python-redis-lock probable one_server"],
    ["lock:x", "me", "lock-key possible either"],
    ["lock.x", "1764550000000", "npm-redis-lock probable one_server"],
    ["bull:mail:17:lock", `${UUID}:3`, "bullmq certain one_server"],
    ["{bull}:mail:17:lock", `${UUID}:3`, "bullmq certain one_server"],
    ["my:mail:17:lock", `${UUID}:3`, "bullmq probable one_server"],
    // Python's worker.
    ["bull:mail:17:lock", `${UUID.replaceAll("-", "")}:3`, "bullmq certain one_server"],
    ["{shop}:mail:17:lock", `${UUID.replaceAll("-", "")}:3`, "bullmq probable one_server"],
    // Of a job scheduler, of a prefix with a colon, and with a token of the user's own.
    ["bull:mail:repeat:daily:1764550000000:lock", `${UUID}:3`, "bullmq certain one_server"],
    ["app:bull:mail:17:lock", `${UUID}:3`, "bullmq certain one_server"],
    ["app:jobs:mail:repeat:daily:1764550000000:lock", `${UUID}:3`, "bullmq probable one_server"],
    ["bull:mail:17:lock", "my-token", "bullmq probable one_server"],
    // Classic Bull writes a bare UUID.
    ["bull:mail:17:lock", UUID, "bullmq probable one_server"],
    ["bull:mail:repeat:0123456789abcdef0123456789abcdef:1764550000000:lock", UUID, "bullmq probable one_server"],
    ["bull:lock", UUID, "redlock-uuid possible either"],
    ["pitbull:mail:17:lock", UUID, "redlock-uuid possible either"],
    ["laravel_database_laravel_cache_:report", "AbCdEfGhIjKlMnO1", "laravel possible one_server"],
    ["shop_database_shop_cache_:report", 's:16:"AbCdEfGhIjKlMnO1";', "laravel possible one_server"],
    ["shop_database_shop_cache_report", "AbCdEfGhIjKlMnO1", "laravel possible one_server"],
    ["shop-database-shop-cache-report", "AbCdEfGhIjKlMnO1", "laravel possible one_server"],
    ["report", "AbCdEfGhIjKlMnO1", null],
    ["shop-cache-word", "incomprehensible", null],
    ["x:permit:0123456789abcdef0123456789abcdef", HEX40, "redlock4j-permit probable either"],
    ["x:write", HEX40, "redlock4j-write possible majority"],
    ["x:readers", "3", "redlock4j-readers possible either"],
    ["session:17", "some text", null],
    ["counter", "17", "number never either"],
    ["pool", "-3", "number never either"],
    ["login:blocked:ann", "3", "number never either"],
    // Home-made locks are often a 1.
    ["app:lock:report", "1", "lock-word possible either"],
    ["orders:42", "1764550000000", null],
    ["x", revokedValue(HEX40), "operator-revoke certain either"],
  ])("%s = %j: %s", (key, value, expected) => {
    const { id, counts, confidence, locksOn } = seen(key, value)?.recognition ?? {};
    expect(id === undefined ? null : `${id} ${counts ?? confidence} ${locksOn}`).toBe(expected);
  });

  test("but not as a lock where other software writes such values too, unless it expires or is named like one", () => {
    const ordinary = [
      UUID,
      HEX40,
      HEX40.slice(8),
      `${"A".repeat(43)}=`,
      "AbCdEfGhIjKlMnOpQrSt+/==",
      "AbCdEfGhIjKlMnOpQrStUv",
    ];
    for (const value of ordinary) {
      const countsOf = (key: string, hasExpiry: boolean) => {
        const sample = { key, type: "string", value, elements: null, hasExpiry };
        return KNOWN_LAYOUTS.identify(sample)?.recognition.counts ?? "always";
      };
      const ordinaryKeys = ["email:ann", "release:web", "block:17", "leaderboard:id"];
      expect(ordinaryKeys.filter((key) => countsOf(key, false) !== "if_agreed")).toEqual([]);
      expect([countsOf("email:ann", true), countsOf("job.lock", false)]).toEqual(["always", "always"]);
    }
  });

  test("by its key alone when the value is too long to be read", () => {
    expect(seen("mutex:x", null)?.recognition.id).toBe("lock-word");
    expect(seen("mutex:x", null)?.release().kind).toBe("refused");
    expect(seen("orders:42", null)).toBeNull();
  });

  test("as a counter of readers only when it has an expiry", () => {
    const counter = { key: "article:readers", type: "string", value: "17", elements: null, hasExpiry: false };
    expect(KNOWN_LAYOUTS.identify(counter)?.recognition.id).toBe("number");
  });
});

test.each([
  ["job", "W_1_0123456789abcdef0123456789abcdef_WRITERWAITING", "W, pid 1, waiting for readers"],
  ["job", "1764550000000-0.123456789-4711", "pid 4711, since 2025-12-01T00:46:40.000Z"],
  ["job", "web-01:1764550000000:0123456789abcdef", "web-01, since 2025-12-01T00:46:40.000Z"],
  ["job.lock", "AbCdEfGhIjKlMnOpQrS_-w", null],
  ["lock.x", "1764550000000", "until 2025-12-01T00:46:40.000Z (client clock)"],
  ["medusa_lock:x", "*", "anonymous: any client can release it"],
  ["medusa_lock:x", "my-service", null],
  ["bull:mail:17:lock", `${UUID}:3`, "worker 123e4567"],
  ["job", UUID, null],
])("%s = %s names its holder", (key, value, holderLabel) => {
  expect(seen(key, value)?.recognition.holderLabel).toBe(holderLabel);
});

test.each([
  [0, "npm-redis-lock"],
  [60_000, "lock-word"],
])("a time that is %i ms old does not make a lock free", (ageMs, id) => {
  const key = { key: "lock.x", type: "string", value: "1764550000000", elements: null, hasExpiry: true };
  const recognition = KNOWN_LAYOUTS.identify({ ...key, at: Number(key.value) + ageMs })?.recognition;
  expect([recognition?.id, recognition?.heldUntil]).toEqual([id, undefined]);
});

test("a recognition never repeats a token", () => {
  const token = "8f3a91c21b77d0ab8f3a91c25b77d0ab";
  for (const value of [token, `WEB_1_${token}`, UUID1, `${UUID}:3`, `execute:${UUID}`]) {
    for (const key of ["orders:42", "bull:mail:17:lock", "medusa_lock:x", "lock:x"]) {
      expect(JSON.stringify(seen(key, value)?.recognition ?? "")).not.toContain(value);
    }
  }
});

describe("recogniseByAgreement", () => {
  const judged = (nodesWithSameValue: number, hasExpiry: boolean, value = "some text") => {
    const sample = { key: "orders:42", type: "string", value, elements: null, hasExpiry };
    const shape = KNOWN_LAYOUTS.identify(sample)?.recognition ?? null;
    return recogniseByAgreement({ nodesWithSameValue, hasExpiry, shape })?.id ?? null;
  };

  test("calls one value with an expiry on two masters a lock, and nothing less", () => {
    expect(judged(2, true)).toBe("redlock-unknown");
    expect(judged(1, true)).toBeNull();
    expect(judged(5, false)).toBeNull();
  });

  test("calls a random value without an expiry one when masters agree on it", () => {
    expect(judged(1, false, UUID)).toBeNull();
    expect(judged(2, false, UUID)).toBe("redlock-uuid");
  });

  test("does not call a number one, whatever agrees: a latch is the same on all nodes", () => {
    expect(judged(5, true, "17")).toBeNull();
    expect(judged(5, true, "1764550000000")).toBe("redlock-unknown");
  });
});

test.each([
  ["redisson_lock__channel:{x}", true],
  ["redisson_lock_token:{x}", true],
  ["redisson_unlock_latch:{x}:0123456789abcdef0123456789abcdef", true],
  ["a:rwlock_timeout:b", true],
  ["bull:mail:stalled-check", true],
  ["redlock:{guard}:fence:orders:42", true],
  ["syncguard:fence:x", true],
  ["syncguard:x", false],
  ["nextid:x", true],
  ["lock-signal:x", true],
  ["symfony_check_support_time", true],
  ["health:check:1764550000000:abc", true],
  ["__redlock4j_cad_test__1", true],
  [`x:readers:${HEX40}`, true],
  ["uniquejobs:digests", true],
  ["uniquejobs:0123456789abcdef0123456789abcdef:QUEUED", true],
  ["uniquejobs:0123456789abcdef0123456789abcdef:LOCKED", false],
  ["app:uniquejobs:0123456789abcdef0123456789abcdef:INFO", true],
  ["orders:42", false],
])("%s is a helper key: %s", (key, isHelper) => {
  expect(isHelperKey(key)).toBe(isHelper);
});

test("a queue is a helper only when it is a sorted set", () => {
  expect(isHelperKey("orders:queue", "zset")).toBe(true);
  expect(isHelperKey("orders:queue", "string")).toBe(false);
  expect(isHelperKey("orders:queue")).toBe(false);
});

test.each(["03", "ff", "a1"])(
  "a redis-py token whose node ID starts with the multicast octet %s names no host",
  (octet) => {
    const token = `${UUID1.slice(0, 20)}${octet}${UUID1.slice(22)}`;
    expect(seen("orders:42", token)?.recognition).toMatchObject({
      id: "redis-py",
      holderLabel: "since 2025-12-01T00:46:40.000Z",
    });
  },
);

test("the holder's process leaves out the time at which each lock was acquired", () => {
  const token = "ADDED:2025-12-01T00:46:40Z@web-01:0b9c1f0e-5a52-4c1b-9d0e-3f6a7b8c9d0e";
  expect(seen("job-lock:default:report", token)?.recognition.holderProcess).toBe("web-01");
});
