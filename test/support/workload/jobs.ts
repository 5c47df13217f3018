// The traffic of a healthy application: most holds take milliseconds and a few take minutes, under names with IDs, slugs and addresses.
// Names and parameters vary with the seed, so that nothing can be tuned to one table. Times are milliseconds from the start of the traffic.

import type { Clock } from "@/lib/engine/core";
import { SeededRandom } from "@/lib/engine/testing";

export const WORKLOAD_TTL_MS = 10_000;
/** The application runs this many processes. */
export const REPLICAS = 2;
const HOUR_MS = 3_600_000;
const SIGMA = 1.2;
const PEOPLE = "ann bob carla dev emil fatima gus hana ivan jo".split(" ");
const SURNAMES = "adler brown chen diaz evans fox gupta haas ito jones".split(" ");
const WORDS = "how why best new small green quick winter garden coffee travel guide city bread music home".split(" ");

/** The locks that one place in the application's code takes. */
export interface Family {
  /** `*` stands for the part that varies. */
  readonly pattern: string;
  readonly label: string;
  readonly drawPart?: (random: SeededRandom) => string;
  readonly drawHoldMs: (random: SeededRandom) => number;
  /** Jobs arrive at random, or on a schedule. */
  readonly arrivals: { readonly perSecond: number } | { readonly everyMs: number };
}

export interface Workload {
  readonly seed: number;
  readonly rate: number;
  readonly service: string;
  readonly families: readonly Family[];
  /** One process holds this lock for as long as it runs, and the other waits for it. */
  readonly leader: string;
}

export interface Job {
  readonly at: number;
  readonly replica: number;
  readonly family: Family;
  readonly resource: string;
  readonly holdMs: number;
}

/** @param rate multiplies the random arrivals, which are about 40 a second at 1 */
export function createWorkload(seed: number, rate: number): Workload {
  const random = new SeededRandom(seed);
  const choose = (words: string): string => pick(random, words.split(" "));
  const vary = (value: number): number => value * 1.25 ** (2 * random.fraction() - 1);
  const perSecond = (count: number): Family["arrivals"] => ({ perSecond: rate * vary(count) });
  const domain = choose("example.com example.org mail.example.net");
  const drawAddress = (each: SeededRandom): string => `${pick(each, PEOPLE)}.${pick(each, SURNAMES)}@${domain}`;
  const scheduled = `job-lock:${choose("default main prod")}`;
  const [pollMs, reportMs, slowRenderMs] = [vary(1500), vary(45_000), vary(60_000)];
  const drawRenderMs = logNormal(vary(2000));
  const families: Family[] = [
    {
      pattern: `${choose("order cart booking")}:*:lock`,
      label: "check out",
      drawPart: drawId,
      drawHoldMs: logNormal(vary(50)),
      arrivals: perSecond(10),
    },
    {
      pattern: `lock:${choose("user member profile")}:*`,
      label: "update profile",
      drawPart: drawAddress,
      drawHoldMs: logNormal(vary(50)),
      arrivals: perSecond(10),
    },
    {
      pattern: `lock:${choose("sku stock seat")}:*`,
      label: "reserve stock",
      drawPart: (each) => pick(each, ["1", "2"]),
      drawHoldMs: logNormal(vary(20)),
      arrivals: perSecond(20),
    },
    {
      pattern: `lock:${choose("job task import")}:*`,
      label: "run job",
      drawPart: drawId,
      drawHoldMs: logNormal(vary(2000)),
      arrivals: perSecond(1 / 3),
    },
    {
      pattern: `lock:${choose("article page post")}:*:${choose("edit publish")}`,
      label: "save text",
      drawPart: drawSlug,
      drawHoldMs: logNormal(vary(2000)),
      arrivals: perSecond(1 / 3),
    },
    {
      pattern: `lock:${choose("sync mailbox calendar")}:*`,
      label: "synchronize",
      drawPart: drawAddress,
      drawHoldMs: logNormal(vary(2000)),
      arrivals: perSecond(1 / 3),
    },
    {
      pattern: `lock:${choose("render encode thumbnail")}:*`,
      label: "render",
      drawPart: drawId,
      drawHoldMs: (each) => (each.fraction() < 1 / 50 ? slowRenderMs : drawRenderMs(each)),
      arrivals: perSecond(0.2),
    },
    {
      pattern: `${scheduled}:${choose("poll sweep outbox")}`,
      label: "poll",
      drawHoldMs: () => pollMs,
      arrivals: perSecond(0.1),
    },
    {
      pattern: `${scheduled}:${choose("report digest backup")}`,
      label: "hourly job",
      drawHoldMs: () => reportMs,
      arrivals: { everyMs: HOUR_MS },
    },
  ];
  const leader = `lock:${choose("scheduler dispatcher")}:leader`;
  return { seed, rate, service: choose("shop-api storefront backend"), families, leader };
}

/** Endless, in order of arrival. Every process that calls it gets the same jobs. */
export function* generateJobs({ seed, families }: Workload): Generator<Job> {
  const random = new SeededRandom(seed + 1000);
  const drawGapMs = ({ arrivals }: Family): number =>
    "everyMs" in arrivals ? arrivals.everyMs : (-1000 * Math.log(1 - random.fraction())) / arrivals.perSecond;
  // The first jobs come early, so that twenty minutes include the hourly one.
  const upcoming = families.map((family) => ({ family, at: (drawGapMs(family) * random.fraction()) / 4 }));
  for (;;) {
    const next = upcoming.reduce((first, each) => (each.at < first.at ? each : first));
    const { family } = next;
    yield {
      at: Math.round(next.at),
      replica: Math.floor(REPLICAS * random.fraction()),
      family,
      resource: family.pattern.replace("*", family.drawPart?.(random) ?? ""),
      holdMs: Math.ceil(family.drawHoldMs(random)),
    };
    next.at += drawGapMs(family);
  }
}

/** Calls `handle` for each event at its time, which counts from `startedAt` on the clock. @returns stops it */
export function playEvents<Event extends { readonly at: number }>(
  events: Iterator<Event>,
  clock: Clock,
  startedAt: number,
  handle: (event: Event) => void,
): () => void {
  let cancel = (): void => {};
  const playFrom = (first: IteratorResult<Event>): void => {
    let next = first;
    for (; !next.done && startedAt + next.value.at <= clock.now(); next = events.next()) handle(next.value);
    if (!next.done) cancel = clock.schedule(startedAt + next.value.at - clock.now(), () => playFrom(next));
  };
  playFrom(events.next());
  return () => cancel();
}

function pick(random: SeededRandom, words: readonly string[]): string {
  return words[Math.floor(words.length * random.fraction())] ?? "";
}

function drawId(random: SeededRandom): string {
  return String(1000 + Math.floor(999_000 * random.fraction()));
}

function drawSlug(random: SeededRandom): string {
  return Array.from({ length: 2 + Math.floor(3 * random.fraction()) }, () => pick(random, WORDS)).join("-");
}

/** By the Box-Muller transform. */
function logNormal(median: number): Family["drawHoldMs"] {
  return (random) => {
    const normal = Math.sqrt(-2 * Math.log(1 - random.fraction())) * Math.cos(2 * Math.PI * random.fraction());
    return median * Math.exp(SIGMA * normal);
  };
}
