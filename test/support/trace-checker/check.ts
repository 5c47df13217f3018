// Compares what a trace says about a program with the clients' own log.

import { type Traced, traceLines } from "../locks/trace-lines";
import type { Attempt } from "./clients";
import { applyFix, createProgram, KEY, type Program } from "./program";
import { EPOCH_MS, type Run, simulate } from "./simulated-nodes";

/** The kinds of finding that can report two holders. */
const OVERLAP_KINDS = /^(shared_token|unconditional_write|deleted_by_other|outlasts_ttl|lost_keys|separate_nodes)$/;
const SAYS_OVERLAP = /at once|at the same time|Meanwhile/;
const ALL_CLEAR = /No overlap was seen|took turns/;
/** The trace's first and last commands may lack their counterparts on other nodes. */
const EDGE_MS = 150;
const FIXES_MAX = 5;

export interface Problem {
  readonly check:
    | "false accusation"
    | "false all-clear"
    | "false count"
    | "parts disagree"
    | "proof does not lead"
    | "fix does not help";
  readonly detail: string;
  readonly program: Program;
}

export class Score {
  readonly problems: Problem[] = [];
  readonly counts: Record<string, number> = {};

  count(name: string, isCounted = true): void {
    this.counts[name] = (this.counts[name] ?? 0) + Number(isCounted);
  }

  /** The number of programs with each kind of problem. */
  tally(): Record<string, number> {
    const seeds = Map.groupBy(this.problems, ({ check }) => check);
    return Object.fromEntries(
      Array.from(seeds, ([check, own]) => [check, new Set(own.map((each) => each.program)).size]),
    );
  }
}

type Hold = Attempt & { readonly work: NonNullable<Attempt["work"]> };
type Answer = Pick<Traced, "findings" | "summary" | "joinedSummary" | "lanes" | "clients" | "harm">;

/** The facts of a run. Times of different machines are compared with `slackMs`, in favor of the trace. */
export function readTruth(
  program: Program,
  { log, interferences }: Omit<Run, "nodes">,
  slackMs = 4 * Math.max(...program.delaysMs) + 10,
) {
  const holds = log.filter((each): each is Hold => each.work !== null);
  const pairs = holds.flatMap((first) =>
    holds.flatMap((second) =>
      (first.client !== second.client || first.request !== second.request) && first.sentAt <= second.sentAt
        ? { first, second }
        : [],
    ),
  );
  const isTraced = (at: number): boolean => at > program.traceFrom + EDGE_MS && at < program.traceUntil - EDGE_MS;
  const clientOf = ({ client }: Attempt) => program.clients[client] as Program["clients"][number];
  const isToldApart = (a: Attempt, b: Attempt): boolean =>
    a.client !== b.client && (clientOf(a).host !== clientOf(b).host || clientOf(a).name !== null);
  const hasCommonNodes = (a: Attempt, b: Attempt): boolean =>
    clientOf(a).database + clientOf(b).database === 0 && clientOf(a).nodes.length === clientOf(b).nodes.length;
  /** Another request of its client used its token meanwhile, so a write may be that of either. */
  const hasTwin = (hold: Hold): boolean =>
    program.token !== "unique" &&
    log.some(
      ({ client, request, sentAt, work }) =>
        client === hold.client &&
        request !== hold.request &&
        sentAt < hold.work.until + slackMs &&
        hold.sentAt < (work?.until ?? sentAt) + slackMs,
    );
  /** The first holder sent a command for its hold after the second had begun. */
  const isShown = ({ first, second }: (typeof pairs)[number], needsWrite: boolean): boolean =>
    isTraced(second.sentAt) &&
    first.work.until > second.work.from + slackMs &&
    first.uses.some(({ at, isWrite }) => (isWrite || !needsWrite) && at > second.work.from + slackMs && isTraced(at));
  /** Its traced acquires and releases alternate, so unless tokens pair them, they are those of a single, healthy request. */
  const looksSerial = (client: number): boolean => {
    const steps = log
      .filter((each) => each.client === client)
      .flatMap(({ sentAt, work, releasedAt }) => [
        { at: sentAt, letter: work === null ? "f" : "a" },
        { at: releasedAt ?? Number.NaN, letter: "r" },
      ])
      .filter(({ at }) => at > program.traceFrom && at < program.traceUntil)
      .sort((a, b) => a.at - b.at);
    const areAlike = program.token !== "unique" || program.release === "DEL";
    return areAlike && /^r?(f*ar)*f*a?$/.test(steps.map(({ letter }) => letter).join(""));
  };
  const overlaps = pairs.filter(({ first, second }) => first.work.until > second.work.from && isTraced(second.sentAt));
  return {
    holds,
    // If a hold began before the trace, an extension by the script that acquires is refused like any attempt.
    refusals: holds.reduce(
      (sum, { sentAt, failedExtensions }) => sum + (sentAt < program.traceFrom ? failedExtensions : 0),
      log.length - holds.length,
    ),
    interferences,
    slackMs,
    /** With the slack, so they may have just missed each other. */
    near: pairs.filter(({ first, second }) => first.work.until + slackMs > second.sentAt),
    overlaps,
    // A plain command of a holder from before the trace could be anyone's.
    shown: overlaps.filter(
      (pair) =>
        isShown(pair, false) &&
        (isTraced(pair.first.sentAt) || program.release === "script") &&
        !(pair.first.client === pair.second.client && looksSerial(pair.first.client)),
    ),
    proven: overlaps.filter(
      (pair) =>
        isShown(pair, true) &&
        isTraced(pair.first.sentAt) &&
        isToldApart(pair.first, pair.second) &&
        !hasTwin(pair.first) &&
        hasCommonNodes(pair.first, pair.second),
    ),
  };
}

function leadsWithOverlap({ findings: [first] }: Answer): boolean {
  return first?.level === "harm" && OVERLAP_KINDS.test(first.kind) && SAYS_OVERLAP.test(first.text);
}

export function checkAnswer(program: Program, truth: ReturnType<typeof readTruth>, answer: Answer, score: Score): void {
  const { findings, lanes, clients, harm } = answer;
  const fail = (check: Problem["check"], detail: string): void => void score.problems.push({ check, detail, program });
  const is = (attempt: Attempt, label: string): boolean => {
    const { name, host } = program.clients[attempt.client] ?? {};
    return (name ?? host) === label.replace(/ #\d+$/, "");
  };
  const isAny = (attempt: Attempt, labels: readonly string[]): boolean =>
    labels.length === 0 || labels.some((label) => is(attempt, label));
  const hasOverlap = (label: string): boolean =>
    truth.near.some(({ first, second }) => is(first, label) || is(second, label));
  const hasDone = (kind: string, label: string, victims: readonly string[] = []): boolean =>
    truth.interferences.some((each) => each.kind === kind && is(each.by, label) && isAny(each.of, victims));
  const isSameAttempt = (one: Attempt, other: Attempt): boolean =>
    one.client === other.client && one.sentAt === other.sentAt;
  const listNamed = (text: string): string[] => text.match(/job-\d|127\.0\.0\.\d+/g) ?? [];

  for (const { kind, level, text, clients: accused } of findings) {
    const [, deleter = "", victims = ""] =
      /^(.*?) deleted (?:the keys of|each other's keys)(.*?)(?:, and then|\.$)/.exec(text) ?? [];
    const isTrue = (label: string): boolean => {
      if (kind === "deleted_by_other") {
        // With "so two clients", a third client may have overlapped the deleter's victim.
        const lost = truth.interferences.flatMap(({ kind, by, of }) => (kind === "deleted" && is(by, label) ? of : []));
        const letOtherIn =
          text.includes("so two clients") &&
          truth.near.some(({ first, second }) =>
            lost.some((each) => isSameAttempt(each, first) || isSameAttempt(each, second)),
          );
        const isOverlapTrue = !SAYS_OVERLAP.test(text) || hasOverlap(label) || letOtherIn;
        return hasDone("deleted", label, listNamed(victims)) && isOverlapTrue;
      }
      if (kind === "outlasts_ttl")
        return truth.holds.some((hold) => is(hold, label) && hold.work.until + truth.slackMs > hold.validUntil);
      if (kind === "lost_lock") return truth.holds.some((hold) => is(hold, label) && hold.failedExtensions > 0);
      if (kind === "nodes_missed")
        return program.clients.some(({ nodes }) => 2 * nodes.length <= program.delaysMs.length);
      return OVERLAP_KINDS.test(kind) && hasOverlap(label);
    };
    if (level !== "harm" && (level === "guess" || deleter === "")) continue;
    const isFalse = accused.length === 0 ? truth.near.length === 0 : !accused.every(isTrue);
    const second = /Meanwhile, (.*) had the lock/.exec(text)?.[1];
    if (isFalse || (second !== undefined && (truth.near.length === 0 || !listNamed(second).every(hasOverlap))))
      fail("false accusation", `${kind}: ${text}`);
  }
  for (const { label, marks } of lanes) {
    const has = (kind: string): boolean => marks.some((mark) => mark.kind === kind);
    for (const { kind, from } of marks) {
      const isNear = (hold: Hold): boolean =>
        is(hold, label) && hold.sentAt <= from + 1 && from <= hold.work.from + truth.slackMs;
      // A mark stands for a hold from before the trace too, and begins with the trace then.
      const isTrue =
        from <= program.traceFrom + 1
          ? hasOverlap(label)
          : truth.near.some(({ first, second }) => isNear(second) || isNear(first));
      if (kind === "second_holder" && !isTrue) fail("false accusation", `second holder: ${label} at ${from}`);
    }
    if (has("deleted_keys") && !hasDone("deleted", label)) fail("false accusation", `deleted keys: ${label}`);
    const rows = clients.find((client) => client.label === label)?.rows;
    if (
      rows === undefined &&
      label !== "unknown client" &&
      marks.some(({ from }) => from > program.traceFrom + EDGE_MS && from < program.traceUntil - EDGE_MS)
    )
      fail("parts disagree", `a lane without rows: ${label}`);
    if (rows !== undefined && has("deleted_keys") !== rows.some(({ result }) => result.startsWith("deleted the keys")))
      fail("parts disagree", `deletions: ${label}`);
  }
  for (const { label, rows } of clients) {
    const hasHold = rows.some(({ kind, quorums }) => kind === "attempt" && quorums > 0);
    const marks = lanes.find((lane) => lane.label === label)?.marks ?? [];
    if (hasHold && !marks.some(({ kind }) => kind === "held" || kind === "second_holder"))
      fail("parts disagree", `rows without a hold: ${label}`);
  }
  if (
    clients.length > 0 &&
    lanes.length === 0 &&
    truth.holds.some(({ sentAt }) => sentAt > program.traceFrom + EDGE_MS && sentAt < program.traceUntil - EDGE_MS)
  )
    fail("parts disagree", "a table without a timeline");

  for (const { text } of program.clients.every(({ name }) => name !== null) ? findings : [])
    for (const [, count] of text.matchAll(/(\d+) clients/g))
      if (Number(count) > program.clients.length) fail("false count", text);
  const refusals = /refused (\d+) times/.exec(answer.joinedSummary.replace("refused once", "refused 1 times"))?.[1];
  if (program.requests !== undefined && Number(refusals) > truth.refusals) fail("false count", answer.joinedSummary);

  const [first] = findings;
  const hasSecondHolder = lanes.some(({ marks }) => marks.some(({ kind }) => kind === "second_holder"));
  if (hasSecondHolder !== leadsWithOverlap(answer))
    fail("parts disagree", `second holder: ${hasSecondHolder}, but first: ${first?.text}`);
  if (harm?.text !== (first?.level === "harm" ? first.text : undefined))
    fail("parts disagree", `Overview: ${harm?.text}`);
  for (const { kind, level, clients: named } of findings)
    if (level === "harm" && !named.every((label) => [...lanes, ...clients].some((each) => each.label === label)))
      fail("parts disagree", `${kind} names a client without a lane`);

  const isAllClear = ALL_CLEAR.test(`${answer.summary} ${answer.joinedSummary}`);
  if (isAllClear && (truth.shown.length > 0 || hasSecondHolder)) fail("false all-clear", answer.joinedSummary);
  if (truth.proven.length > 0 && !leadsWithOverlap(answer))
    fail("proof does not lead", first?.text ?? answer.joinedSummary);
  // Requests that share a token can release each other's keys, even if this run was spared.
  const isHealthy =
    (program.requests === undefined || program.token === "unique") &&
    truth.near.length === 0 &&
    truth.holds.every(({ releasedAt, validUntil }) => (releasedAt ?? validUntil) < validUntil);
  score.count("programs");
  score.count(
    "with an overlap inside one client",
    truth.overlaps.some(({ first, second }) => first.client === second.client),
  );
  score.count("with an overlap", truth.overlaps.length > 0);
  score.count("whose writes show an overlap", truth.proven.length > 0);
  score.count("whose overlap no command shows", truth.overlaps.length > 0 && truth.shown.length === 0);
  score.count(
    "all-clears with an overlap that no command shows",
    isAllClear && truth.overlaps.length > 0 && truth.shown.length === 0,
  );
  score.count("healthy", isHealthy);
  score.count("healthy with an all-clear", isHealthy && isAllClear);
}

export function traceRun(program: Program, { nodes }: Pick<Run, "nodes">): Traced {
  const period = { from: program.traceFrom, until: program.traceUntil };
  const named = nodes.map((record, index) => ({
    ...record,
    node: "abcde".charAt(index),
    roundTripMs: 2 * (program.delaysMs[index] ?? 0),
  }));
  const rising = program.hasBystander ? [{ node: "a", counter: "errorstat_ERR", count: 1, withinMs: 5000 }] : [];
  return traceLines(KEY, named, { ...period, epochMs: EPOCH_MS, rising });
}

export async function checkProgram(program: Program, score: Score): Promise<Traced> {
  const run = await simulate(program);
  const [truth, answer] = [readTruth(program, run), traceRun(program, run)];
  checkAnswer(program, truth, answer, score);
  if (truth.proven.length > 0 && leadsWithOverlap(answer)) await checkFixes(program, answer, score);
  return answer;
}

/** Applies the leading fix and traces again, until the writes show no overlap. */
async function checkFixes(program: Program, answer: Traced, score: Score): Promise<void> {
  let [fixed, last]: [Program | null, Traced] = [program, answer];
  for (let round = 0; round < FIXES_MAX; round += 1) {
    fixed = applyFix(fixed, last.findings[0]?.fix ?? "");
    if (fixed === null) break;
    const run = await simulate(fixed);
    if (readTruth(fixed, run).proven.length === 0) return;
    last = traceRun(fixed, run);
  }
  score.problems.push({ check: "fix does not help", detail: last.findings[0]?.text ?? "", program });
}

export async function checkSeeds(first: number, count: number, create = createProgram): Promise<Score> {
  const score = new Score();
  for (let seed = first; seed < first + count; seed += 1) await checkProgram(create(seed), score);
  return score;
}
