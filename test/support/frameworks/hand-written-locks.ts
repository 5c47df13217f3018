// Generates the traffic of a lock that no library wrote, together with the truth about it. Times are seconds.

import type { LockDetail } from "@/lib/contract";
import { SeededRandom } from "@/lib/engine/testing";
import { readFirstTimeMs } from "../scorecard/true-facts";
import type { Words } from "./traced-recording";

/** The hold time of the lock's rule. */
export const RULE = 20;
export const STORY_ENDS = 64;
const TTL = "120";
const HOLD = 5.3;
const RENEW_EVERY = 2;
const ATTEMPT_EVERY = 1.7;
/** Texts round down, and a polled change is dated by its reading. */
const TOLERANCE = 3;

const CHOICES = {
  value: ["token", "time", "token and time", "PID", "constant", "counter"],
  acquire: ["one command", "with a separate EXPIRE"],
  renewal: ["none", "EXPIRE", "two EXPIRE", "SET", "SET"],
  refused: ["nothing", "one command", "with a separate EXPIRE"],
  fate: ["released", "handed on", "hung", "killed"],
  /** A lock that hangs may have had healthy holds before. */
  hasHistory: [true, false],
} as const;

type Kind = { readonly [Name in keyof typeof CHOICES]: (typeof CHOICES)[Name][number] };

export interface Story {
  readonly kind: Kind;
  /** In order. A step without a command closes its client's connection. */
  readonly steps: readonly { readonly at: number; readonly client: number; readonly command?: Words }[];
  readonly holds: readonly { readonly from: number; readonly releasedAt: number | null }[];
}

/** Clients 0 and 1 hold the lock in turn, and this one is refused. */
const REFUSED_CLIENT = 2;

export function chooseKind(seed: number): Kind {
  const random = new SeededRandom(seed);
  const choose = ([name, all]: [string, readonly unknown[]]) => [name, all[Math.floor(all.length * random.fraction())]];
  return Object.fromEntries(Object.entries(CHOICES).map(choose));
}

/** @param startedAt Unix time of second 0, in seconds */
export function writeStory(kind: Kind, key: string, startedAt: number): Story {
  const random = new SeededRandom(1);
  const steps: Story["steps"][number][] = [];
  const send = (at: number, client: number, commands: readonly Words[]): void => {
    for (const [index, command] of commands.entries()) steps.push({ at: at + index / 1000, client, command });
  };
  const createToken = (): string =>
    "xxxxxxxx-xxxx-4xxx-axxx-xxxxxxxxxxxx".replace(/x/g, () => Math.floor(16 * random.fraction()).toString(16));
  const formatValue = (token: string, client: number, at: number): string => {
    const time = `${Math.floor(startedAt + at)}`;
    const values = { token, time, "token and time": `${token}|${time}`, PID: `${4312 + client}`, constant: "locked" };
    return kind.value === "counter" ? "1" : values[kind.value];
  };
  const expire: Words = ["expire", key, TTL];
  const attempt = (how: Kind["acquire"], value: string, isRefused: boolean): Words[] => {
    if (kind.value === "counter") return [["incr", key], ...(isRefused && how === "one command" ? [] : [expire])];
    return how === "one command" ? [["set", key, value, "NX", "EX", TTL]] : [["setnx", key, value], expire];
  };

  const holds = listHolds(kind);
  for (const [index, { from, releasedAt }] of holds.entries()) {
    const [client, token] = [index % 2, createToken()];
    const until = releasedAt ?? STORY_ENDS;
    const stopsAt = kind.fate === "killed" && releasedAt === null ? from + HOLD : until;
    send(from, client, attempt(kind.acquire, formatValue(token, client, from), false));
    for (let at = from + RENEW_EVERY; at < stopsAt && kind.renewal !== "none"; at += RENEW_EVERY) {
      const setsValue = kind.renewal === "SET" && kind.value !== "counter";
      send(at, client, [setsValue ? ["set", key, formatValue(token, client, at), "EX", TTL] : expire]);
      if (kind.renewal === "two EXPIRE") send(at + 0.07, client, [expire]);
    }
    for (let at = from + 0.9; at < until && kind.refused !== "nothing"; at += ATTEMPT_EVERY)
      send(at, REFUSED_CLIENT, attempt(kind.refused, formatValue(createToken(), REFUSED_CLIENT, at), true));
    if (releasedAt !== null) send(releasedAt, client, [["del", key]]);
    else if (stopsAt < until) steps.push({ at: stopsAt, client });
  }
  return { kind, steps: steps.sort((a, b) => a.at - b.at), holds };
}

function listHolds({ fate, hasHistory }: Kind): Story["holds"] {
  const gap = fate === "handed on" ? 0.003 : 2.4;
  const lastFrom = isHealthy(fate) ? Number.POSITIVE_INFINITY : hasHistory ? 20 : 0;
  const holds = [];
  let from = 1.2;
  for (; from < Math.min(lastFrom, STORY_ENDS); from += HOLD + gap) holds.push({ from, releasedAt: from + HOLD });
  return isHealthy(fate) ? holds : [...holds, { from, releasedAt: null }];
}

function isHealthy(fate: Kind["fate"]): boolean {
  return fate === "released" || fate === "handed on";
}

/** Compares a lock's page at one time with the truth. @param startedAt as for `writeStory` */
export function findFaults({ kind, holds }: Story, page: LockDetail, startedAt: number): string[] {
  const now = page.readAt / 1000 - startedAt;
  const current = holds.findLast(({ from }) => from <= now);
  const age = now - (current?.from ?? now);
  const isReleasedNear = (at: number): boolean =>
    holds.some(({ releasedAt }) => releasedAt !== null && Math.abs(releasedAt - at) <= TOLERANCE);
  const faults: string[] = [];

  for (const { at, text } of page.timeline)
    if (/^Released/.test(text) && !isReleasedNear(at / 1000 - startedAt)) faults.push(`no release explains "${text}"`);
  const { held, previousHold } = page.facts ?? {};
  if (previousHold?.text.startsWith("Released") && !holds.some(({ releasedAt }) => (releasedAt ?? now) < now))
    faults.push(`no release explains "${previousHold.text}"`);
  // Near a handover, the page can still show the hold before.
  if (held?.isKnown && page.holder !== null && age > TOLERANCE && !held.text.includes("or many in a row")) {
    const error = readFirstTimeMs(held.text) / 1000 - age;
    if (error > TOLERANCE || (error < -TOLERANCE && !held.text.startsWith("At least")))
      faults.push(`held for ${Math.round(age)}s, but the page says "${held.text}"`);
  }

  const { reason, steps = [] } = page.advice;
  if (isHealthy(kind.fate)) {
    if (page.severity === "critical") faults.push(`a healthy lock alerts: ${page.diagnosis.headline}`);
  } else if (current?.releasedAt === null && age > RULE + 2 * TOLERANCE) {
    const isInDoubt = reason.includes("or many in a row") && steps.length > 0;
    if (page.severity === null && !isInDoubt) faults.push(`hung beyond its rule, but the advice is "${reason}"`);
  }
  return faults;
}
