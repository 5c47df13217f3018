// Random applications, faults and operators against the real actions. Every deletion and statement is compared with
// the truth.

import { createHistory, createInspectedHistory, type History, LENGTH } from "./history";
import { inspect } from "./inspector";
import { operate } from "./operator";
import type { Mutant } from "./requests";
import { type Finding, Score } from "./score";
import { playScript, type Script } from "./script";
import { World } from "./world";

/** The least share of definite answers where the truth allows one. Saying "unknown" to everything must fail too. */
const SHARES_MIN = {
  alive: 0.9,
  "Finish is offered": 0.5,
};

/** Of the confirmations in random histories, for each of deletions, refusals and statements. */
const EXCEPTED_SHARE_MAX = 0.03;

/** @throws Error with a history for each class of finding, or if more than this share of the confirmations was excepted */
export async function expectNoFindings(score: Score, exceptedShareMax: number): Promise<void> {
  const problems = await explainFindings(score);
  const { confirmations = 0 } = score.counts;
  for (const kind of ["deletion", "refusal", "statement"]) {
    const excepted = Object.entries(score.counts).filter(([name]) => name.startsWith(`excepted ${kind}`));
    if (excepted.reduce((sum, [, count]) => sum + count, 0) > exceptedShareMax * confirmations)
      problems.push(`Too many exceptions in ${confirmations} confirmations: ${excepted.join("; ")}`);
  }
  if (problems.length > 0) throw new Error(problems.join("\n\n"));
}

export function listSeeds(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, index) => first + index);
}

/** @throws Error with a shrunk history for each class of finding */
export async function expectTruth(score: Score): Promise<void> {
  await expectNoFindings(score, EXCEPTED_SHARE_MAX);
  const problems: string[] = [];
  for (const [name, min] of Object.entries(SHARES_MIN))
    if (!(score.findShare(name) >= min)) problems.push(`Too few definite answers: ${name}, ${score.findShare(name)}`);
  if (problems.length > 0) throw new Error(problems.join("\n\n"));
}

export async function checkHistories(seeds: Iterable<number>, mutant?: Mutant): Promise<Score> {
  const score = new Score();
  for (const seed of seeds) await playHistory(createHistory(seed), score, mutant);
  return score;
}

export async function checkInspectedHistories(seeds: Iterable<number>, mutant?: Mutant): Promise<Score> {
  const score = new Score();
  for (const seed of seeds) await playHistory(createInspectedHistory(seed), score, mutant);
  return score;
}

export async function playHistory(history: History, score: Score, mutant?: Mutant): Promise<Score> {
  const world = new World(history);
  const { simulation } = world;
  await simulation.clock.until(world.startConsole());
  const operators = history.steps.flatMap((step) => {
    const begun = world.pause(step.at - simulation.now);
    if (step.kind === "operator") return begun.then(() => operate(world, score, step, mutant));
    if (step.kind === "inspection") return begun.then(() => inspect(world, score, mutant));
    void begun.then(() => world.play(step));
    return [];
  });
  await simulation.clock.until(Promise.all(operators), 10_000 * LENGTH);
  world.stopConsoles();
  return score;
}

/** The shortest history found that still has a finding of this class, as text. */
export async function shrink({ history: whole, check, kind, lock }: Finding, mutant?: Mutant): Promise<string> {
  let history = whole;
  let detail = "";
  const tryWithout = async (isDropped: (step: History["steps"][number], index: number) => boolean) => {
    const shorter = { ...history, steps: history.steps.filter((step, index) => !isDropped(step, index)) };
    const { findings } = await playHistory(shorter, new Score(), mutant);
    const found = findings.find((each) => each.check === check && each.kind === kind && each.lock === lock);
    if (found !== undefined) [history, detail] = [shorter, found.detail];
  };
  await tryWithout(() => false);
  await tryWithout((step) => "lock" in step && step.lock !== lock);
  for (const size of [8, 2, 1, 1])
    for (let end = history.steps.length; end > 0; end -= size)
      await tryWithout((_, index) => index < end && index >= end - size);
  const { steps, locks, ...setup } = history;
  const lines = [{ ...setup, ...locks.find(({ name }) => name === lock) }, ...steps].map((each) =>
    JSON.stringify(each),
  );
  return [`${check}: ${kind}`, ...lines, detail].join("\n");
}

async function explainScript({ check, kind }: Finding, script: Script): Promise<string> {
  const { format } = await playScript(script, new Score());
  return [`${check}: ${kind}`, JSON.stringify(script), format()].join("\n");
}

/** One shrunk history for each class of finding; empty if the checks have passed. */
export async function explainFindings({ findings }: Score, mutant?: Mutant): Promise<string[]> {
  const examples = new Map(findings.toReversed().map((finding) => [`${finding.check} ${finding.kind}`, finding]));
  const texts: string[] = [];
  for (const finding of examples.values())
    texts.push(await (finding.script ? explainScript(finding, finding.script) : shrink(finding, mutant)));
  return texts;
}
