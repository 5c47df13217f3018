import * as fc from "fast-check";
import { describe, expect, test, vi } from "vitest";
import { Redlock as CompatRedlock } from "@/lib/engine/compat";
import type { Clock, ExecutionError, LockNode } from "@/lib/engine/core";
import { ENTRIES, type EntryName, OPTIONS } from "@/lib/engine/core/option-table";
import { Guard, Redlock, type RedlockSettings } from "@/lib/engine/redis";
import { createCompatTestRedlock, createTestRedlock } from "@/lib/engine/testing";
import { createWorld, TestRedlock } from "@/lib/engine/testing/test-redlock";

// The real constructors, with simulated masters and manual time in place of their connections and clock.

const state = vi.hoisted(() => ({
  world: null as unknown as TestRedlock,
  settings: {} as RedlockSettings,
  warnings: new Map<string, string>(),
}));

vi.mock("@/lib/engine/redis/option-warning", () => ({
  printWarning: () => {},
  warnOfOption: (id: string, message: string) => state.warnings.set(id, message),
}));

vi.mock("@/lib/engine/redis/database-nodes", () => ({
  DatabaseNodes: class {
    readonly nodes: readonly LockNode[] = state.world.masters.map((master) => master.connect({ roundTripMs: 0 }));
    readonly firstContact = Promise.resolve();
    readonly current = { clients: new Set(), clientOf: (node: string) => node };
    constructor(_given: unknown, settings: RedlockSettings) {
      state.settings = settings;
    }
    currentNodes = () => this.nodes;
    onFault(): void {}
    async close(): Promise<void> {}
    async disconnect(): Promise<void> {}
  },
}));

const time = vi.hoisted(() => ({ clock: null as unknown as Clock }));

vi.mock("@/lib/engine/redis/system", async (original) => ({
  ...(await original<object>()),
  systemClock: {
    now: () => time.clock.now(),
    schedule: (delayMs: number, callback: () => void) => time.clock.schedule(delayMs, callback),
  },
}));

const TTL_MS = 30_000;
const MASTERS = ["a", "b", "c"];
const GUARDED = { maxTtlMs: TTL_MS, guard: { mode: "full", maxTtlMs: TTL_MS } } as const;

/** A lock on "r", and for how many more milliseconds its holder may rely on it. */
interface Held {
  readonly remainingMs: number;
  /** The test clients have no restart guard. */
  readonly rival?: TestRedlock;
}

/** `never` admits options of any type. */
type Use = (options: never) => Promise<Held>;

const connect = (options: object = GUARDED): Redlock => new Redlock(MASTERS, options);
const compatHeld = ({ expiration }: { expiration: number }): Held => ({ remainingMs: expiration - Date.now() });
const acquireWith = async (options: object): Promise<Held> => ({
  remainingMs: (await connect(options).acquire("r", TTL_MS)).remaining(),
});
const holdForever = () => new Promise<never>(() => {});

/** Adds defaults without hiding an inherited option. */
function withDefaults(options: object, defaults: object): never {
  const missing = Object.entries(defaults).filter(([name]) => !(name in options));
  return Object.assign(options, Object.fromEntries(missing)) as never;
}

/** Takes a lock through each entry of the table. */
const USES: Record<EntryName, Use> = {
  client: (options) => acquireWith(withDefaults(options, GUARDED)),
  guard: (options) => acquireWith({ maxTtlMs: TTL_MS, guard: withDefaults(options, { mode: "full" }) }),
  engine: async (options) => {
    const lock = await state.world.connectAnother(options).acquire("r", TTL_MS);
    return { remainingMs: lock.remaining(), rival: state.world };
  },
  acquire: async (options) => ({ remainingMs: (await connect().acquire("r", TTL_MS, options)).remaining() }),
  tryUsing: (options) =>
    new Promise((resolve, reject) => {
      const using = connect().tryUsing("r", TTL_MS, options, (_, { lock }) => {
        resolve({ remainingMs: lock.remaining() });
        return holdForever();
      });
      using.then(reject, reject);
    }),
  extend: async (options) => {
    const redlock = connect();
    return { remainingMs: (await redlock.extend(await redlock.acquire("r", 1000), TTL_MS, options)).remaining() };
  },
  takeOver: async (options) => {
    const transfer = (await connect().acquire("r", 1000)).detach();
    return { remainingMs: (await connect().takeOver(transfer, TTL_MS, options)).remaining() };
  },
  keepAlive: async (options) => {
    const redlock = connect();
    const lock = await redlock.acquire("r", 1000);
    redlock.keepAlive(lock, 1000, options);
    await state.world.advance(5000);
    return { remainingMs: lock.remaining() };
  },
  shutdown: async (options) => {
    const redlock = connect();
    const lock = await redlock.acquire("r", TTL_MS);
    void redlock.shutdown(options);
    return { remainingMs: lock.remaining(), rival: state.world };
  },
  compatClient: async (options) =>
    compatHeld(await new CompatRedlock(MASTERS, withDefaults(options, GUARDED)).acquire(["r"], TTL_MS)),
  compatTestClient: async (options) => {
    const redlock = createCompatTestRedlock({ time: "manual" });
    const { expiration } = await redlock.connectAnother(options).acquire(["r"], TTL_MS);
    await redlock.advance(expiration - Date.UTC(2026, 0, 1) - 1);
    await expect(redlock.acquire(["r"], TTL_MS, { retryCount: 0 })).rejects.toThrow("quorum");
    return acquireWith(GUARDED);
  },
  compatAcquire: async (options) =>
    compatHeld(await new CompatRedlock(MASTERS, GUARDED).acquire(["r"], TTL_MS, options)),
  compatExtend: async (options) => {
    const redlock = new CompatRedlock(MASTERS, GUARDED);
    return compatHeld(await redlock.extend(await redlock.acquire(["r"], TTL_MS), TTL_MS, options));
  },
};

function startWorld(): void {
  const world = createWorld({ time: "manual" });
  time.clock = world.manual as never;
  state.world = new TestRedlock(world);
  state.warnings.clear();
}

/** Flushes all masters if the holder has a guard, and lets a rival try just before the holder's lock ends. */
async function expectExclusive({ remainingMs, rival }: Held): Promise<void> {
  expect(remainingMs).toBeGreaterThan(0);
  if (rival === undefined) {
    // The quarantine that a new client with the same options sets. It has not seen the lock's TTL.
    const { mode = "off", maxTtlMs = 60_000 } = state.settings.guard ?? {};
    const { quarantineMs } = new Guard({ mode, maxTtlMs, members: MASTERS });
    for (const master of state.world.masters) {
      master.forgetVotes();
      master.store.quarantine(quarantineMs);
    }
  }
  await state.world.advance(remainingMs - 1);
  expect((await (rival ?? state.world).tryAcquire("r", 1000)).kind).toBe("not_acquired");
}

/** @returns how the entry reacted. Unless it threw, the lock has proved exclusive. */
async function reactionTo(use: Use, options: unknown): Promise<"throws" | "warns" | "silent"> {
  startWorld();
  let held: Held;
  try {
    held = await use(options as never);
  } catch (error) {
    if (error instanceof TypeError || error instanceof RangeError) return "throws";
    throw error;
  }
  expect([...state.warnings.values()].length).toBeLessThanOrEqual(1);
  await expectExclusive(held);
  return state.warnings.size > 0 ? "warns" : "silent";
}

const ENTRY_NAMES = Object.keys(ENTRIES) as EntryName[];
const keyOf = (name: string): string => name.replace("guard.", "");
const namesOf = (entry: EntryName): string[] => Object.keys(OPTIONS).filter((name) => OPTIONS[name]?.entries[entry]);
const SAFETY_NAMES = Object.keys(OPTIONS).filter((name) => OPTIONS[name]?.belongsIn !== undefined);

function isValid(entry: EntryName, name: string, value: unknown): boolean {
  const { parse, parseInCompat = parse } = OPTIONS[name] ?? expect.unreachable();
  try {
    (ENTRIES[entry].isCompat ? parseInCompat : parse)(name, value, { longestTtlMs: TTL_MS });
    return true;
  } catch {
    return false;
  }
}

const COMMON_MISTAKES: unknown[] = [Number.NaN, null, "", "10s", -2, 0, 1.5, 30, Number.POSITIVE_INFINITY, true, []];
const ANY_VALUE = fc.oneof(fc.double(), fc.integer(), fc.stringMatching(/^[a-z]{0,8}$/), fc.boolean(), fc.object());

/** One letter is dropped, doubled, replaced, swapped with the next, or in the other case. */
function misspellingsOf(name: string): fc.Arbitrary<string> {
  const edits = [...name].flatMap((letter, at) => {
    const otherCase = letter === letter.toUpperCase() ? letter.toLowerCase() : letter.toUpperCase();
    const replaced = ["", letter + letter, "x", otherCase].map((text) => name.slice(0, at) + text + name.slice(at + 1));
    return [...replaced, name.slice(0, at) + name.charAt(at + 1) + letter + name.slice(at + 2)];
  });
  return fc.constantFrom(...edits.filter((edit) => edit !== name));
}

describe.each(ENTRY_NAMES)("the entry %s", (entry) => {
  const use = USES[entry];

  test("is silent without options", async () => {
    expect(await reactionTo(use, {})).toBe("silent");
  });

  test.each(namesOf(entry))("throws for an invalid %s, or warns and keeps the lock exclusive", async (name) => {
    const isInvalid = (value: unknown): boolean => !isValid(entry, name, value);
    const mistakes = COMMON_MISTAKES.filter(isInvalid);
    expect(mistakes).toEqual(expect.arrayContaining([name === "label" ? [] : Number.NaN]));
    const property = fc.property(ANY_VALUE.filter(isInvalid), fc.boolean(), async (value, isInherited) => {
      const options = { [keyOf(name)]: value };
      expect(await reactionTo(use, isInherited ? Object.create(options) : options)).not.toBe("silent");
    });
    const examples = mistakes.flatMap((value) => [false, true].map((isInherited) => [value, isInherited]));
    await fc.assert(property, { numRuns: examples.length + 10, examples: examples as never });
  });

  test("throws or warns for a misspelled safety option", async () => {
    for (const name of SAFETY_NAMES) {
      const property = fc.property(misspellingsOf(keyOf(name)), async (misspelled) => {
        expect(await reactionTo(use, { [misspelled]: 20_000 })).not.toBe("silent");
      });
      await fc.assert(property, { numRuns: 8 });
    }
  });

  test("warns of a safety option that it does not take", async () => {
    const taken = namesOf(entry).map(keyOf);
    for (const name of SAFETY_NAMES.filter((each) => !taken.includes(keyOf(each)))) {
      expect(await reactionTo(use, { [name]: 20_000 }), name).toBe("warns");
    }
  });
});

test.each([
  [{ maxTtlMs: 30_000, guard: { mode: "full", maxTtlMs: 30 } }, 30_000],
  [{ maxTtlMs: 300_000, guard: { mode: "connection" } }, 300_000],
  [{ maxTtlMs: Number.MAX_SAFE_INTEGER, guard: { mode: "full", maxTtlMs: 30_000 } }, 86_400_000],
])("the guard of %j covers %i ms, with a warning", async (options, coveredMs) => {
  expect(await reactionTo(acquireWith, options)).toBe("warns");
  expect(state.settings.guard?.maxTtlMs).toBe(coveredMs);
});

test.each<[EntryName, unknown, string]>([
  ["shutdown", 20_000, "shutdown(): they must be an object, got number. The defaults apply."],
  ["shutdown", { graceMS: 20_000 }, "graceMS is unknown and has no effect. Did you mean graceMs, in shutdown()?"],
  ["shutdown", { timeout: 20_000 }, "The options are graceMs and closeClients."],
  ["guard", { maxTtlMs: 30 }, "must cover the longest TTL that maxTtlMs allows, got 30. Using 30000."],
  ["compatClient", { gaurd: { mode: "full" } }, "Did you mean guard, in the constructor of Redlock?"],
  ["compatClient", { fencing: true }, "fencing has no effect here. It belongs in the constructor or an acquire of"],
  ["compatExtend", { driftFactor: Number.NaN }, "got NaN. Using the default."],
  ["acquire", { guard: { mode: "connection" } }, "guard has no effect here. It belongs in the constructor of Redlock."],
  ["extend", { maxHoldMs: 1000 }, "maxHoldMs has no effect here."],
])("%s keeps running with %j, and says what is wrong", async (entry, options, message) => {
  expect(await reactionTo(USES[entry], options)).toBe("warns");
  expect([...state.warnings.values()]).toEqual([expect.stringContaining(message)]);
});

test.each<[EntryName, unknown]>([
  ["client", { maxTtlMs: TTL_MS, guard: { mode: "full" }, coalesce: false, quorum: 3, logger: {} }],
  ["client", Object.create(GUARDED)],
  ["client", new Proxy({}, { has: (_, name) => name in GUARDED, get: (_, name) => Reflect.get(GUARDED, name) })],
  ["guard", { maxTtlMs: TTL_MS }],
  ["acquire", { ...GUARDED, guard: { ...GUARDED.guard }, fencing: true, waitMs: 100, label: 42 }],
  ["extend", { ...GUARDED, retryCount: 1, retryDelay: 10, driftFactor: 0.01 }],
  ["keepAlive", { onLost: () => {}, onExtend: () => {}, onRetry: undefined }],
  ["shutdown", { graceMs: Number.POSITIVE_INFINITY, closeClients: false }],
  ["compatClient", { retryCount: Number.POSITIVE_INFINITY, fencing: false, db: 1, logger: {}, retryStrategy: 1 }],
  ["compatAcquire", { ...GUARDED, retryCount: -1, label: "job" }],
  ["compatExtend", null],
])("%s accepts %j in silence", async (entry, options) => {
  expect(await reactionTo(USES[entry], options)).toBe("silent");
});

test("a guard that is off may have a lower maxTtlMs than the client", () => {
  startWorld();
  connect({ maxTtlMs: 300_000, guard: { mode: "off", maxTtlMs: 60_000 } });
  expect(state.warnings.size).toBe(0);
});

test.each<[EntryName, unknown]>([
  ["shutdown", { graceMs: "20000" }],
  ["keepAlive", { onLost: null }],
  ["acquire", { signal: null }],
  ["compatClient", { driftFactor: 0.7 }],
  ["guard", { maxTtlMs: "90000" }],
  ["client", Object.create({ quorum: 0 })],
])("%s throws for %j", async (entry, options) => {
  expect(await reactionTo(USES[entry], options)).toBe("throws");
});

test("a failed acquire reports the configured quorum", async () => {
  const redlock = createTestRedlock({ time: "manual", quorum: 3, retryCount: 0 });
  redlock.masters[0]?.stop();
  const error: ExecutionError = await redlock.acquire("r", 1000).catch((cause) => cause);
  expect(await Promise.all(error.attempts)).toMatchObject([{ membershipSize: 3, quorumSize: 3 }]);
});
