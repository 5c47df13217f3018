import { bytesOfKey, keyFromBytes } from "@/lib/engine/core";
import { isHelperKey, isNameTooLong } from "@/lib/masters/layouts";
import { type Call, copyText, escapeBytes, isScript, unescapeBytes } from "../parse/calls";
import { affectsAllKeys } from "../parse/commands";
import { copyUse, hasEffect, isLikeRefusedScript, isWrite, type KeyUse, listKeyUses, NUMBER } from "../parse/key-uses";
import { type SentCall, toBareCall, toSentCall } from "../parse/sent-call";
import { CommandLog } from "./command-log";
import { KeyTrace, type TraceContext } from "./key-trace";
import { OtherKeys } from "./other-keys";
import { type OtherLock, OtherLocks } from "./other-locks";
import { ReleaseScripts } from "./release-scripts";

/** The most keys that one trace follows at a time. */
const FOLLOWED_MAX = 10_000;
/**
 * The most keys that are read and reported after a trace. Those with the most attempts beyond their releases are
 * chosen.
 */
const READ_MAX = 200;
/** The memory limit for all keys together. One key needs only a few MiB, however busy it is. */
const MEMORY_BYTES_MAX = 40 * 2 ** 20;

interface Followed {
  readonly trace: KeyTrace;
  attempts: number;
  releases: number;
  /** A command such as INCR or DECR was used on the key. */
  hasCounterCommand: boolean;
  /** A client tried to create the key with a value that is not a number. */
  offersText: boolean;
}

interface FollowedKey {
  readonly resource: string;
  readonly field: string | null;
  readonly trace: KeyTrace;
}

/** What the other keys got while the traced one got no command. */
export interface OtherTraffic {
  readonly commands: number;
  /** The names that contain the traced one, those with the most commands first. */
  readonly similarKeys: readonly string[];
}

/**
 * Sorts the commands of a trace by key. A *use* is what one command or script did to one key, and an *attempt* is a use
 * that tries to acquire it, such as `SET NX`.
 *
 * Given a `resource`, it follows only that key, and lists its commands. Otherwise it follows every key from its first attempt, and `list`
 * returns those that may be contended locks. A lock that is one field of a hash is then followed apart from the other
 * fields.
 */
export class Traffic {
  readonly #only: string | null;
  /** By key, or by key and field with a line feed between them, which MONITOR never prints. The least recently tried comes first. */
  readonly #keys = new Map<string, Followed>();
  readonly #context: TraceContext;
  readonly #releaseScripts = new ReleaseScripts();
  /** Null in a trace of all keys, and once the traced key has got a command. */
  #others: OtherKeys | null = null;
  readonly #otherLocks: OtherLocks;
  #bytes = 0;

  constructor(resource: string | undefined, context: TraceContext) {
    this.#context = context;
    this.#only = resource === undefined ? null : printKey(resource);
    this.#otherLocks = new OtherLocks(this.#only ?? "");
    if (this.#only === null) return;
    this.#follow(this.#only);
    this.#others = new OtherKeys(this.#only);
  }

  get isFull(): boolean {
    return this.#bytes >= MEMORY_BYTES_MAX;
  }

  add(call: Call): void {
    if (this.#only !== null) {
      this.#addForOneKey(call, this.#only);
      return;
    }
    const uses = listKeyUses(call);
    this.#releaseScripts.learn(call, uses);
    for (const use of uses) {
      const field = use.effects.find((effect) => effect.field !== undefined)?.field;
      const name = field === undefined ? use.key : `${use.key}\n${field}`;
      if (isAttempt(use)) this.#follow(name);
      const followed = this.#keys.get(name);
      if (followed !== undefined) this.#addUse(followed, use, toBareCall(call));
    }
    if (isFlush(call))
      for (const [key, followed] of this.#keys) this.#addUse(followed, createUse(call, key, "unknown"));
  }

  #addForOneKey(call: Call, key: string): void {
    const [all, releaseScripts] = [listKeyUses(call), this.#releaseScripts];
    releaseScripts.learn(call, all);
    if (!call.isFromConsole) this.#otherLocks.add(call, all);
    const followed = this.#keys.get(key);
    const uses = all.filter((use) => use.key === key);
    if (isFlush(call)) uses.push(createUse(call, key, "unknown"));
    // `listKeyUses` returns nothing for a console's reading scripts.
    const isConsoleRead = call.isFromConsole
      ? !uses.some(({ effects }) => effects.some(isWrite))
      : isScript(call) && all.length + uses.length === 0;
    if (followed === undefined || isConsoleRead) return;
    const sent = toSentCall(call, key, this.#context.keepsValues === true);
    if (sent !== null && uses.length === 0) uses.push(createUse(call, key, "other"));
    if (uses.length > 0) this.#others = null;
    else this.#others?.add(call);
    for (const [index, use] of uses.entries()) {
      // A number among the arguments of a release is no TTL, which would make it look like a refused acquire.
      const { script } = use;
      const exact = script?.hasTtl && releaseScripts.has(use) ? { ...use, script: { ...script, hasTtl: false } } : use;
      this.#addUse(followed, exact, index === 0 ? sent : null);
    }
  }

  #addUse(followed: Followed, use: KeyUse, sent: SentCall | null = null): void {
    if (this.isFull) return;
    followed.attempts += Number(isAttempt(use));
    followed.releases += Number(hasEffect(use, "delete"));
    followed.hasCounterCommand ||= hasEffect(use, "count");
    followed.offersText ||= !NUMBER.test(
      (use.effects.find(({ kind }) => kind === "create") ?? use.script?.offer)?.value ?? "0",
    );
    this.#bytes -= followed.trace.bytes;
    followed.trace.add(copyUse(use), sent);
    this.#bytes += followed.trace.bytes;
  }

  #follow(name: string): void {
    const followed = this.#keys.get(name) ?? {
      trace: new KeyTrace(this.#context, new CommandLog(this.#releaseScripts, this.#only !== null)),
      attempts: 0,
      releases: 0,
      hasCounterCommand: false,
      offersText: false,
    };
    this.#keys.delete(name);
    this.#keys.set(copyText(name), followed);
    if (this.#keys.size <= FOLLOWED_MAX) return;
    const [oldest = ""] = this.#keys.keys();
    this.#bytes -= this.#keys.get(oldest)?.trace.bytes ?? 0;
    this.#keys.delete(oldest);
  }

  /** Null unless one key is traced, and has got no command. */
  describeOthers(): OtherTraffic | null {
    if (this.#others === null) return null;
    const { commands, similar } = this.#others;
    return { commands, similarKeys: [...similar].sort((a, b) => b[1] - a[1]).map(([name]) => decode(name)) };
  }

  /** For the trace of one key. */
  describeOtherLocks(): {
    readonly otherLocks: readonly OtherLock[];
    readonly replicaWaiters: ReadonlyMap<string, number>;
  } {
    const otherLocks = this.#otherLocks.list().map((each) => ({ ...each, name: decode(each.name) }));
    return { otherLocks, replicaWaiters: this.#otherLocks.replicaWaiters };
  }

  list(): FollowedKey[] {
    const keys = Array.from(this.#keys, ([name, { trace, attempts, releases, hasCounterCommand, offersText }]) => {
      const [resource = "", field = null] = name.split("\n").map(decode);
      // A rate limiter creates its counter with the same command that acquires a lock, but with a number as the value.
      return { resource, field, trace, attempts, releases, isCounter: hasCounterCommand && !offersText };
    });
    if (this.#only !== null) return keys;
    return keys
      .filter(
        ({ resource, isCounter, attempts }) =>
          attempts > 1 && !isCounter && !isHelperKey(resource) && !isNameTooLong(resource),
      )
      .sort((a, b) => b.attempts - b.releases - (a.attempts - a.releases))
      .slice(0, READ_MAX);
  }
}

/** A key's name as MONITOR prints it. */
export function printKey(resource: string): string {
  return escapeBytes(Buffer.from(bytesOfKey(resource) ?? Buffer.from(resource)).toString("latin1"));
}

function decode(printed: string): string {
  return keyFromBytes(Buffer.from(unescapeBytes(printed), "latin1"));
}

function isFlush(call: Call): boolean {
  return affectsAllKeys(call) || call.inner.some(affectsAllKeys);
}

function createUse({ address, at, serverAt, unit }: Call, key: string, kind: "unknown" | "other"): KeyUse {
  return { key, address, at, serverAt, unit, effects: [{ key, kind }], script: null };
}

function isAttempt(use: KeyUse): boolean {
  return hasEffect(use, "create") || isLikeRefusedScript(use);
}
