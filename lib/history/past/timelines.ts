import type { History } from "@/lib/contract";
import type { Store } from "@/lib/database";
import { consoleOfRun } from "../recording/history-rows";
import { BUCKET_MS } from "../recording/measurements";
import { type MeasuredValue, mergeTimelines, type Run, type TimelinePoint } from "./merge-timelines";

/** Epoch milliseconds. */
export interface Range {
  readonly from: number;
  readonly to: number;
}

/** The maximum age of a running console's last stored measurement. */
const AGE_MS_MAX = 2 * BUCKET_MS;
/** With more changes than this, only the worst value of each step is kept: a node may fail and return every second. */
const CHANGES_MAX = 2000;

/**
 * The best states of a node, best first. Unlisted states, in which the node answers but may not vote, rank between
 * these and `WORST_STATE`.
 */
const BEST_STATES = ["admitted", "degraded"];
const WORST_STATE = "unreachable";

/**
 * The runs that overlap a range. A *run* is a period in which one console measured without a pause, and stored a
 * measurement about every `BUCKET_MS`. Its `console` field is the run's name, from which `consoleOfRun` gets the
 * console.
 *
 * In the database, `until` is the run's last measurement. In the result, that time is `lastAt`, at most `to`, and
 * `until` is the time up to which the run's measurements apply.
 */
export async function runsIn(
  { database, ownRows }: Store,
  { from, to }: Range,
  now: number,
): Promise<readonly (Run & { readonly lastAt: number })[]> {
  const runs = await database
    .selectFrom("runs")
    .select(["console", "since", "until"])
    .where(ownRows("since"))
    .where("until", ">=", Math.min(from, now - AGE_MS_MAX))
    .where("since", "<=", to)
    .execute();
  const findEnd = ({ console, since, until }: Run): number => {
    // A run is over if a later run of the same console follows it. A run that begins after `now` was recorded before
    // the clock stepped back, so it follows only a run that also ends after `now`.
    const follows = (other: Run): boolean =>
      other.since > since && other.since >= until && (other.since <= now || until > now);
    const wasRestarted = runs.some((other) => follows(other) && consoleOfRun(other.console) === consoleOfRun(console));
    // The range ends before the last measurement or soon after it. That measurement applies until the next one, which
    // may not be stored yet, so the run covers the rest of the range.
    if (!wasRestarted && to - until <= AGE_MS_MAX) return to;
    // The console is still running, but the range reaches into the future. The run ends at most `BUCKET_MS` from now.
    if (!wasRestarted && Math.abs(now - until) <= AGE_MS_MAX) return Math.min(to, now + BUCKET_MS);
    // The run is over. Its last measurement counts for one millisecond, or it would never be shown.
    return until + 1;
  };
  return runs
    .map((run) => ({ ...run, until: findEnd(run), lastAt: Math.min(to, run.until) }))
    .filter(({ until }) => until >= from);
}

/** The timelines of the quorum and of each node's state in a range, merged from all runs, and those runs. */
export async function readTimelines(store: Store, range: Range, now: number) {
  const runs = await runsIn(store, range, now);
  return { runs, quorum: await quorumIn(store, runs, range), nodes: await nodesIn(store, runs, range) };
}

async function quorumIn(store: Store, runs: readonly Run[], range: Range): Promise<History["quorum"]> {
  const { database, ownRows } = store;
  const ofCluster = database.selectFrom("quorum").select(["console", "at", "voting", "n"]).where(ownRows());
  const before = await Promise.all(
    consolesAt(runs, range.from).map((console) =>
      ofCluster.where("console", "=", console).where("at", "<=", range.from).orderBy("at", "desc").limit(1).execute(),
    ),
  );
  const within = await ofCluster.where("at", ">", range.from).where("at", "<=", range.to).orderBy("at").execute();
  const seen = [...before.flat(), ...within].map((row) => ({ ...row, value: `${row.voting}/${row.n}` }));
  const votingOf = (value: string): number => Number.parseInt(value, 10);
  const most = (values: readonly string[]) => values.reduce((a, b) => (votingOf(b) > votingOf(a) ? b : a));
  const least = (values: readonly string[]) => values.reduce((a, b) => (votingOf(b) < votingOf(a) ? b : a));
  // Where several consoles measured at once, the most votes count, since one console may be cut off from a node.
  const steps = downsample(mergeTimelines(runs, seen, range, most, least), range, least);
  let n = Number(seen[0]?.n ?? 0);
  return steps.map(({ at, value }) => {
    if (value === null) return { at, voting: null, n };
    n = Number(value.split("/")[1]);
    return { at, voting: votingOf(value), n };
  });
}

async function nodesIn(store: Store, runs: readonly Run[], range: Range): Promise<History["nodes"]> {
  const { database, ownRows } = store;
  const ofCluster = database
    .selectFrom("node_states as state")
    .select(["state.node", "state.console", "state.at", "state.state as value"])
    .where(ownRows("state.at", "state.cluster"));
  const last = database
    .selectFrom("node_states")
    .select(({ fn }) => ["node", "console", fn.max("at").as("at")])
    .where(ownRows())
    .where("at", "<=", range.from)
    .groupBy(["node", "console"])
    .as("last");
  const before = await ofCluster
    .innerJoin(last, (join) =>
      join
        .onRef("last.node", "=", "state.node")
        .onRef("last.console", "=", "state.console")
        .onRef("last.at", "=", "state.at"),
    )
    .orderBy("state.at")
    .execute();
  const within = await ofCluster
    .where("state.at", ">", range.from)
    .where("state.at", "<=", range.to)
    .orderBy("state.at")
    .execute();
  const byNode = Map.groupBy([...before, ...within], ({ node }) => node);
  return [...byNode]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([node, seen]) => statesOf(node, seen, runs, range));
}

/** @returns nothing for a node that was not configured in the range */
function statesOf(
  node: string,
  seen: readonly MeasuredValue<string>[],
  runs: readonly Run[],
  range: Range,
): History["nodes"] {
  const states = downsample(mergeTimelines(runs, seen, range, bestState, worstState), range, worstState);
  if (states.every(({ value }) => value === null)) return [];
  return [{ node, states: states.map(({ at, value }) => ({ at, state: value ?? "unknown" })) }];
}

function consolesAt(runs: readonly Run[], at: number): readonly string[] {
  return [...new Set(runs.filter(({ since, until }) => since <= at && until >= at).map(({ console }) => console))];
}

function rankOf(state: string): number {
  if (state === WORST_STATE) return BEST_STATES.length + 1;
  const rank = BEST_STATES.indexOf(state);
  return rank === -1 ? BEST_STATES.length : rank;
}

const bestState = (states: readonly string[]) => states.reduce((a, b) => (rankOf(b) < rankOf(a) ? b : a));
const worstState = (states: readonly string[]) => states.reduce((a, b) => (rankOf(b) > rankOf(a) ? b : a));

/** Keeps the number of changes bounded, and every failure visible: of a step with many changes only the worst value and the last one are left. */
function downsample<Value extends string>(
  changes: readonly TimelinePoint<Value>[],
  { from, to }: Range,
  worst: (values: readonly Value[]) => Value,
): readonly TimelinePoint<Value>[] {
  if (changes.length <= CHANGES_MAX) return changes;
  const stepMs = (2 * (to - from)) / CHANGES_MAX;
  const steps = Map.groupBy(changes, ({ at }) => Math.floor((at - from) / stepMs));
  return [...steps.values()].flatMap((inStep) => {
    const values = inStep.flatMap(({ value }) => value ?? []);
    const first = inStep.slice(0, 1).map(({ at }) => ({ at, value: values.length === 0 ? null : worst(values) }));
    return inStep.length === 1 ? inStep : [...first, ...inStep.slice(-1)];
  });
}
