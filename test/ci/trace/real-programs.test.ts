// The trace checker's random programs on real servers: the simulated nodes are faithful, and the real trace is right.

import { afterAll, expect, onTestFinished, test } from "vitest";
import { clusterSchema, issueListSchema, resourceIdOf, traceSchema } from "@/lib/contract";
import { callApi, dataOf } from "../../support/console/api";
import { PATIENT_MS, startConsoleForTest } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { SEED } from "../../support/seed";
import { startRedisServers } from "../../support/servers/redis-server";
import { IS_SOAK } from "../../support/soak";
import { checkAnswer, readTruth, Score } from "../../support/trace-checker/check";
import { runClients } from "../../support/trace-checker/clients";
import { createProgram, KEY, type Program } from "../../support/trace-checker/program";
import { RealNodes } from "../../support/trace-checker/real-nodes";
import { replay } from "../../support/trace-checker/replay";
import { until } from "../../support/until";

const SEEDS = Array.from({ length: IS_SOAK ? 30 : 2 }, (_, index) => SEED + index);
/** The answer's times are rounded, and converted between two clocks. */
const ROUNDING_MS = 5;

const score = new Score();
afterAll(() => {
  if (IS_SOAK) console.log(score.counts, score.tally());
});

async function startNodes(program: Program) {
  const { servers, stop } = await startRedisServers(program.delaysMs.length);
  onTestFinished(() => stop());
  await startConsoleForTest((env) => {
    env.REDLOCK_NODES = servers.map(({ url }, index) => `${url}#${"abcde"[index]}`).join(",");
    env.REDLOCK_NODE_TIMEOUT_MS = String(PATIENT_MS);
  });
  const countVoting = async () => (await dataOf(callApi("cluster"), clusterSchema)).voting;
  await until(async () => (await countVoting()) === servers.length, "all nodes to vote");
  await settled();
  const nodes = new RealNodes(program, servers);
  onTestFinished(() => nodes.close());
  await nodes.startRecording();
  return nodes;
}

async function runTraced(program: Program, nodes: RealNodes) {
  const startClients = () => {
    nodes.startClock();
    return runClients(program, nodes);
  };
  const early = program.traceFrom > 0 ? startClients() : null;
  await nodes.sleep(program.traceFrom);
  const body = { durationMs: 30_000, allNodes: "always" };
  const trace = dataOf(callApi(`locks/${resourceIdOf(KEY)}/trace`, { method: "POST", body }), traceSchema);
  await nodes.untilTraced();
  await nodes.sleep(-program.traceFrom);
  const log = early ?? startClients();
  await nodes.sleep(program.traceUntil - nodes.now());
  await callApi("trace/running", { method: "DELETE" });
  return { ...(await trace), log: await log };
}

test.each(SEEDS)("program %i runs as simulated, and its trace agrees with its log", async (seed) => {
  const program = createProgram(seed);
  const nodes = await startNodes(program);
  const { answer, joined, log } = await runTraced(program, nodes);

  const interferences = [];
  for (const node of program.delaysMs.keys()) {
    const commands = await nodes.listCommands(node);
    const simulated = replay(commands);
    expect(commands).not.toEqual([]);
    expect(simulated.results).toEqual(commands.map(({ reply, lines }) => ({ reply, lines })));
    interferences.push(...simulated.interferences);
    for (const { lines } of commands) for (const _ of lines) score.count("lines");
    for (const ms of simulated.movesMs) score.count(`commands moved by ${Math.abs(ms)} ms`);
  }

  if (answer === undefined || joined?.timeline === undefined) throw new Error("the trace has no answer or timeline");
  const originMs = Date.now() - nodes.now();
  // A mark must not seem to begin before its attempt was sent.
  const toProgramTime = (unixMs: number) => unixMs - originMs + ROUNDING_MS;
  const lanes = joined.timeline.lanes.map(({ label, marks }) => ({
    label,
    marks: marks.map(({ kind, from, until }) => ({ kind, from: toProgramTime(from), until: toProgramTime(until) })),
  }));
  // An acquire or a release takes up to two round trips. They are measured, so a busy machine widens the slack.
  const slackMs = 2 * nodes.longestRoundTripMs + 2 * ROUNDING_MS;
  const traced = {
    ...program,
    traceFrom: toProgramTime(joined.timeline.from) + slackMs,
    traceUntil: toProgramTime(joined.timeline.until) - slackMs,
  };
  const [warning] = (await dataOf(callApi("causes"), issueListSchema)).traceWarnings ?? [];
  const harm = warning && { ...warning, level: "harm" as const, clients: [], nodes: [] };
  const said = { ...answer, joinedSummary: joined.summary, clients: joined.clients, lanes, harm };
  checkAnswer(traced, readTruth(traced, { log, interferences }, slackMs), said, score);
  // The proof has to lead in most programs, not in each.
  const wrong = score.problems.filter((each) => each.program === traced && each.check !== "proof does not lead");
  const evidence = JSON.stringify({ traced, slackMs, log, answer, lanes });
  expect(
    wrong.map(({ check, detail }) => `${check}: ${detail}`),
    evidence,
  ).toEqual([]);
});
