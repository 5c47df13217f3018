// What a healthy application did, beside what a console with default settings says about it:
// `npm run bench -- accuracy [--json FILE] [--seconds 60] [--library redlock-5|engine] [--nodes 1] [--down 0] [--page closed|open] [--seed 1] [--rate 1]`

import * as z from "zod";
import type { PatternStats } from "@/lib/contract";
import { playRealWorkload } from "../../support/workload/real";
import { type Figures, summarizeJobs } from "../../support/workload/truth";
import { type BenchRow, rounded } from "./support/bench";
import { benchWords } from "./support/bench-words";

const OTHER_PATTERNS_MAX = 10;

const optionsSchema = z
  .object({
    seconds: z.coerce.number().positive().default(60),
    library: z.enum(["redlock-5", "engine"]).default("redlock-5"),
    nodes: z.coerce.number().int().min(1).max(7).default(1),
    down: z.coerce.number().int().min(0).default(0),
    page: z.enum(["closed", "open"]).default("closed"),
    seed: z.coerce.number().int().default(1),
    rate: z.coerce.number().positive().default(1),
  })
  .refine(({ nodes, down }) => down < nodes / 2, "--down must leave a quorum of --nodes");

function parseOptions(words: readonly string[]): z.output<typeof optionsSchema> {
  const given = benchWords(
    words,
    Object.keys(optionsSchema.shape).map((name) => `--${name}`),
  );
  const parsed = optionsSchema.safeParse(Object.fromEntries([...given].map(([name, value]) => [name.slice(2), value])));
  if (!parsed.success) throw new RangeError(z.prettifyError(parsed.error));
  return parsed.data;
}

function compare(family: string, truth: Figures, shown?: PatternStats): BenchRow {
  const percent = (share?: number | null): number | null => (typeof share === "number" ? rounded(100 * share) : null);
  return {
    family,
    trueHolds: truth.holds,
    holds: shown?.holds ?? null,
    trueP50Ms: truth.p50Ms,
    p50Ms: shown?.holdMs.p50 ?? null,
    trueP99Ms: truth.p99Ms,
    p99Ms: shown?.holdMs.p99 ?? null,
    trueWaitingMs: truth.waitMs,
    waitingMs: shown?.waitMs ?? null,
    trueBusyPercent: percent(truth.busyShare),
    busyPercent: percent(shown?.busyShare),
  };
}

export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const options = parseOptions(words);
  const setup = { ...options, nodesDown: options.down, isPageOpen: options.page === "open" };
  const { workload, truth, stats, issues, alerts } = await playRealWorkload(setup);
  const families = workload.families.map(({ pattern }) => pattern);
  const others = stats.patterns.filter(({ pattern }) => !families.includes(pattern) && pattern !== workload.leader);
  const observedMs = stats.observed.reduce((sum, { ms }) => sum + ms, 0);
  return [
    { ...options, alerts: alerts.length, patterns: stats.patterns.length, unexpectedPatterns: others.length },
    ...families.map((family) => {
      const isOwn = ({ pattern }: { pattern: string }): boolean => pattern === family;
      return compare(family, summarizeJobs(truth.filter(isOwn), observedMs), stats.patterns.find(isOwn));
    }),
    ...others.slice(0, OTHER_PATTERNS_MAX).map(({ pattern, holds }) => ({ unexpectedPattern: pattern, holds })),
    ...issues.map(({ issue, share, examples }) => ({
      issue,
      timePercent: rounded(100 * share, 2),
      examples: examples.join("; "),
    })),
    ...alerts.map((alert) => ({ alert })),
    ...stats.notes.map((note) => ({ note })),
  ];
}
