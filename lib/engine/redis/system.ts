import { randomBytes } from "node:crypto";
import { uptime } from "node:os";
import { asToken, type Clock, monotonicMs, type Random, type Token } from "@/lib/engine/core";
import { clearTimeout, performance, setTimeout, wallNow } from "./timers";

/** 160 bits, as the Redis documentation recommends. */
const TOKEN_BYTES = 20;

/** Tokens made with one call of `randomBytes`: the call costs more than the bytes. */
const POOL_TOKENS = 200;

/** A longer `setTimeout` fires at once, milliseconds. Every caller checks the time and sets its timer again. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** Three clocks, in milliseconds each. */
export interface TimeSources {
  /** Never jumps, but stops while the machine sleeps or its virtual machine is suspended. */
  monotonic(): number;
  /** Fast to read, but it can be set. */
  wall(): number;
  /** Time since boot, including sleep. Too slow to be read every time. */
  sinceBoot(): number;
}

/** Differences between the clocks up to this are rounding and the corrections of NTP, milliseconds. */
const SUSPICIOUS_MS = 50;

/** Two clocks read within this time count as read at once, milliseconds. Otherwise they are read again, at most `READINGS_MAX` times. */
const AT_ONCE_MS = 5;
const READINGS_MAX = 10;

/**
 * A monotonic clock that also counts the time for which the machine sleeps.
 *
 * If a virtual machine is suspended for a minute its locks must have expired when it continues, since the keys on the nodes have. The wall clock
 * shows that something happened. The time since boot shows what: after a sleep both have advanced, and after the wall clock was set only that one
 * has. Setting the clock must not cost a lock.
 *
 * @returns milliseconds; never goes back
 */
export function awakeClock({ monotonic, wall, sinceBoot }: TimeSources): () => number {
  /** How far a clock is ahead of the monotonic one. On a busy machine this process may be paused between the two readings, which is not a sleep. */
  const leadOf = (clock: () => number): number => {
    let lead = 0;
    for (let reading = 0; reading < READINGS_MAX; reading += 1) {
      const before = monotonic();
      lead = clock() - before;
      if (monotonic() - before <= AT_ONCE_MS) break;
    }
    return lead;
  };
  let slept = 0;
  let wallLead = leadOf(wall);
  let bootLead = leadOf(sinceBoot);
  return () => {
    const now = monotonic();
    if (Math.abs(wall() - now - wallLead) > SUSPICIOUS_MS) {
      const lead = leadOf(sinceBoot);
      slept += Math.max(0, lead - bootLead > SUSPICIOUS_MS ? lead - bootLead : 0);
      bootLead = lead;
      wallLead = leadOf(wall);
    }
    return now + slept;
  };
}

/** Deno refuses `uptime` without `--allow-sys`. The wall clock is a safe substitute: a step forward counts as sleep, which can only cost a lock. */
function chooseBootClock(): () => number {
  try {
    uptime();
    return () => uptime() * 1000;
  } catch {
    return wallNow;
  }
}

const awakeNow = awakeClock({ monotonic: () => performance.now(), wall: wallNow, sinceBoot: chooseBootClock() });

/** The clock of this process. It also counts the time for which the machine sleeps. Its timers keep the process alive only on request. */
export const systemClock: Clock = {
  now: () => monotonicMs(awakeNow()),
  schedule(delayMs, callback, keepsAlive = false) {
    // Node.js prints a warning for a negative delay.
    const timer = setTimeout(callback, Math.min(Math.max(0, delayMs), TIMER_MS_MAX));
    if (!keepsAlive) timer.unref();
    return () => clearTimeout(timer);
  },
};

/** Tokens come from the operating system's secure source. */
export const systemRandom: Random = {
  token: () => nextToken(),
  fraction: () => Math.random(),
};

let pool = "";
let poolAt = 0;

/** @param prefix replaces the first hexadecimal digits */
export function nextToken(prefix = ""): Token {
  if (poolAt === pool.length) {
    pool = randomBytes(POOL_TOKENS * TOKEN_BYTES).toString("hex");
    poolAt = 0;
  }
  const from = poolAt + prefix.length;
  poolAt += 2 * TOKEN_BYTES;
  // `join` copies if two parts are not empty. A slice would keep the whole pool alive, and a string made with `+` costs more at each later use.
  return asToken([prefix, pool[from], pool.slice(from + 1, poolAt)].join(""));
}
