import { beforeAll, describe, expect, test } from "vitest";
import { wordsOf } from "@/components/lab/lab-words";
import { type LabEvent, type LabRun, matchesCue } from "@/lib/contract";
import { SCENARIOS, type Scenario } from "@/lib/lab";
import { present } from "../../support/engine/redlock-rig";
import { blindSpots } from "../../support/fakes/forged-record";
import { inTurns } from "../../support/in-turns";
import { clientPids, headlessLab, isAlive } from "../../support/lab/lab";
import { FORGERIES } from "../../support/lab/lab-forgeries";
import { findDisagreements } from "../../support/lab/lab-pauses";
import { troublesOf } from "../../support/lab/lab-verdict";

/** More at a time are too slow for each other. */
const AT_A_TIME = 2;
/** For all runs together. */
const ALL_WITHIN_MS = 600_000;

const lab = headlessLab();
/** What has no end of its own has tests of its own. */
const { sandbox: _, ...SCRIPTED } = SCENARIOS;

interface Play {
  readonly scenario: Scenario;
  readonly seed?: number;
  readonly n?: number;
  readonly limitMs?: number;
}

const PLAYS = new Map<string, Play>([
  ...Object.values(SCRIPTED).map((scenario) => [scenario.id, { scenario, seed: 7 }] as const),
  ["2 masters", { scenario: SCENARIOS["five-masters"], n: 2 }],
  ["6 masters", { scenario: SCENARIOS["five-masters"], n: 6 }],
  ["two forget", { scenario: SCENARIOS["crash-restart"], n: 4, seed: 12 }],
  [
    "no step",
    { scenario: { ...SCENARIOS["single-instance"], play: () => Promise.reject(new Error("a step failed")) } },
  ],
  ["too long", { scenario: SCENARIOS["crash-restart"], limitMs: 4000 }],
]);
const runs = new Map<string, LabRun>();
const runOf = (play: string): LabRun => present(runs.get(play));

beforeAll(async () => {
  const play = inTurns(AT_A_TIME, lab.play);
  const all = [...PLAYS].map(async ([name, { scenario, ...how }]) => runs.set(name, await play(scenario, how)));
  await Promise.all(all);
}, ALL_WITHIN_MS);

/**
 * Questions that the page could not ask, since nothing in the record matches their cue, that the record has answered before they are
 * asked, or that it does not answer.
 */
function openQuestions({ events, answers, n }: LabRun, { questions = [] }: Scenario): readonly string[] {
  return questions
    .filter(({ id, cue, options, answer }) => {
      const at = events.findIndex((event) => matchesCue(event, cue));
      const option = answers.find(({ question }) => question === id)?.option;
      return at < 0 || answer(events.slice(0, at), n) !== null || options[option ?? -1] === undefined;
    })
    .map(({ id }) => id);
}

/** Faults that come while no question is open: whoever foresees things is not asked what they will do. */
function unaskedFaults({ events, n }: LabRun, { questions = [] }: Scenario): readonly string[] {
  const asked = questions.map(({ cue, answer }) => ({
    answer,
    at: events.findIndex((event) => matchesCue(event, cue)),
  }));
  const isForeseen = (_: LabEvent, index: number): boolean =>
    asked.some(({ at, answer }) => at >= 0 && at <= index && answer(events.slice(0, index), n) === null);
  return events
    .filter((event, index) => event.kind === "fault" && event.act !== "heal" && !isForeseen(event, index))
    .map((event) => wordsOf(event));
}

/** Nodes whose clock was seen to move although nobody had touched any. */
function strayClocks({ events }: LabRun): readonly string[] {
  if (events.some((event) => event.kind === "fault" && event.act === "clock")) return [];
  const read = events.flatMap((event) => (event.kind === "clock" ? [event.node] : []));
  return read.filter((node, index) => read.indexOf(node) !== index);
}

describe("every scenario of the lab, on real processes", () => {
  test.each(Object.values(SCRIPTED))("$id ends as it says, and would say so if it did not", (scenario) => {
    const run = runOf(scenario.id);
    expect(troublesOf(run)).toEqual([]);
    expect(run.checks.length).toBeGreaterThan(0);
    expect(blindSpots(run, scenario, FORGERIES[scenario.id])).toEqual([]);
    expect(strayClocks(run)).toEqual([]);
    // What this machine cannot do is not asked about either.
    if (run.events.some(({ kind }) => kind === "left_out")) return;
    expect(openQuestions(run, scenario)).toEqual([]);
    expect(unaskedFaults(run, scenario)).toEqual([]);
  });

  test.each(Object.values(SCRIPTED))("at each pause of $id, the heading, the cards and the nodes agree", (scenario) => {
    expect(findDisagreements(runOf(scenario.id), scenario.questions ?? [])).toEqual([]);
  });

  test.each([
    ["hung-node", "paused (SIGSTOP)"],
    ["reply-lost", "blocks responses"],
    ["crash-restart", "reclaimed"],
    ["partition", "restored"],
  ])("the event log of %s says: %s", (play, words) => {
    expect(runOf(play).events.map((event) => wordsOf(event))).toContainEqual(expect.stringContaining(words));
  });

  test.each(["2 masters", "6 masters"])("%s: granted by a majority, refused below it", (play) => {
    expect(troublesOf(runOf(play))).toEqual([]);
    expect(blindSpots(runOf(play), SCENARIOS["five-masters"], FORGERIES["five-masters"])).toEqual([]);
  });

  test("4 masters: two must forget before two clients hold", () => {
    expect(troublesOf(runOf("two forget"))).toEqual([]);
  });
});

test("a run in which a step could not be done refutes nothing", () => {
  expect(runOf("no step")).toMatchObject({ state: "failed", problem: "a step failed", checks: [] });
});

test("a run that takes too long is ended, has no verdict, and leaves no process", () => {
  const { state, checks, events } = runOf("too long");
  expect({ state, checks }).toEqual({ state: "timed_out", checks: [] });
  expect(clientPids({ events }).some(isAlive)).toBe(false);
});
