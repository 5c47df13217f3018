import { quorumOf } from "@/lib/engine/core";
import type { Inventory } from "@/lib/locks";
import type { Workload } from "../workload/jobs";
import { startWorkload } from "../workload/simulated";
import { findDisagreements, findUnsafeAdvice } from "./invariants";
import {
  type Detail,
  describeEnd,
  describeIncident,
  type Issue,
  isAboutNodes,
  listStoryIncidents,
  listStoryIssues,
  type Pages,
  readHolderAlerts,
  readHolds,
  readIssues,
  readPages,
} from "./observe";
import { Simulation } from "./simulation";
import { findFalseFacts } from "./true-facts";
import { type Expectation, isOneOf, LOCK, matchesSetup, type OneOf, type Setup, type World } from "./world";

/** How much later a console without an open page may notice something, seconds. */
const IDLE_LAG = 5;
/** A console gets this long after its start, seconds. */
const FIRST_LOOK = 1;
/** The list may be one turn of the loop behind a detail, so a disagreement counts if it is still there after this time, seconds. */
const LIST_LAG = 0.3;
/** Issues are read at these shares of an expectation's period. An open page is read at every third. */
const SAMPLES = [0, 1 / 6, 2 / 6, 3 / 6, 4 / 6, 5 / 6, 1];
/** A workload runs for this long before the story, seconds. Its first rolling restart then falls into the story. */
const WARM_UP = 60;

interface Moment {
  readonly time: number;
  readonly expectation: Expectation;
  readonly readsPages: boolean;
}

/** Plays a world, alone or inside a healthy workload. @returns each way in which the console's judgement was wrong, with its first time */
export async function play(world: World, setup: Setup, workload?: Workload): Promise<string[]> {
  const { maxTtl, hasRunId, isReadOnly } = world;
  const rules: World["rules"] = { ...world.rules, ...(workload && { [workload.leader]: "leader" }) };
  const nodeCount = setup.nodes === "one server" ? 1 : 5;
  const simulation = new Simulation({
    maxTtl,
    rules,
    hasRunId,
    identifiesHolders: world.identifiesHolders,
    isReadOnly,
    nodeCount,
    library: setup.library,
    warmUp: workload && WARM_UP,
  });
  if (setup.nodes === "two of five down") simulation.stopNodes("de");
  if (workload) startWorkload(simulation, workload);
  simulation.at(0, () => world.story(simulation));
  if (setup.start === "late") await simulation.advanceTo(world.lateStart ?? 0);
  const start = async (): Promise<Inventory> => {
    const started = await simulation.startConsole();
    if (setup.page === "open") started.subscribe(() => {});
    return started;
  };
  let inventory = await start();

  const errors = new Map<string, number>();
  const issueIds = new Map<string, string>();
  try {
    for (const moment of listMoments(workload ? omitLossCounts(world) : world, setup, simulation.now)) {
      const { restartAt = Number.POSITIVE_INFINITY } = world;
      if (simulation.now < restartAt && restartAt < moment.time) {
        await simulation.advanceTo(restartAt);
        simulation.stopConsole();
        await simulation.advanceTo(restartAt + 5);
        inventory = await start();
      }
      await simulation.advanceTo(moment.time);
      for (const error of await check(moment, simulation, inventory, issueIds))
        errors.set(error, errors.get(error) ?? moment.time);
    }
  } finally {
    inventory.stop();
  }
  return [...errors].map(([error, time]) => `at ${time.toFixed(1)}s, ${error}`);
}

/** A server event that loses the story's locks also loses some of the workload's. */
function omitLossCounts(world: World): World {
  const expected = world.expected.map((each) =>
    each.events?.every((event) => event.endsWith(" 0")) ? each : { ...each, events: undefined },
  );
  return { ...world, expected };
}

/** Without a page, the only request is at the last moment: an earlier one would wake the console. */
function listMoments({ name, expected }: World, setup: Setup, startedAt: number): Moment[] {
  const isOpen = setup.page === "open";
  const moments = expected
    .filter(({ only, during }) => matchesSetup(setup, only) && during[1] >= startedAt + FIRST_LOOK)
    .flatMap((expectation) => {
      const [begin, to] = expectation.during;
      const from = Math.min(to, Math.max(startedAt + FIRST_LOOK, isOpen ? begin : begin + IDLE_LAG));
      return SAMPLES.map((share, index) => ({
        time: from + share * (to - from),
        expectation,
        readsPages: isOpen && index % 3 === 0,
      }));
    })
    .sort((a, b) => a.time - b.time);
  const last = moments.pop();
  if (last === undefined) throw new Error(`Nothing is expected of "${name}" in this set-up.`);
  return [...moments, { ...last, readsPages: true }];
}

async function check(moment: Moment, simulation: Simulation, inventory: Inventory, issueIds: Map<string, string>) {
  const { expectation } = moment;
  const issues = listStoryIssues(await readIssues(simulation, inventory), simulation);
  const errors = [...findUnsafeAdvice(issues), ...checkIssues(expectation, issues, simulation)];
  if (expectation.issues !== undefined) errors.push(...checkIds(issues, issueIds));
  const alerts = expectation.alerts && (await readHolderAlerts(simulation, inventory));
  errors.push(
    ...compareLists("alerts", alerts?.map(({ id }) => id.replace("two_holders-", "")) ?? [], expectation.alerts),
    ...compareLists("incidents", listStoryIncidents(simulation).map(describeIncident).reverse(), expectation.incidents),
    ...compareLists(
      "events",
      inventory.serverEvents.list().map(({ kind, lost }) => `${kind} ${lost}`),
      expectation.events,
    ),
  );
  if (!moment.readsPages) return errors;

  const names = expectation.locks ?? [LOCK];
  const pages = await readPages(simulation, inventory, names);
  errors.push(...findUnsafeAdvice([...pages.issues, ...pages.details]));
  errors.push(...checkIssues(expectation, listStoryIssues(pages.issues, simulation), simulation));
  for (const detail of pages.details.filter(({ resource }) => names.includes(resource)))
    errors.push(...checkLock(expectation, detail, pages, simulation), ...findFalseFacts(detail, simulation));
  for (const name of expectation.ends ? names : [])
    errors.push(
      ...compareLists("ends", (await readHolds(simulation, inventory, name)).map(describeEnd), expectation.ends),
    );

  const disagreements = findDisagreements(pages);
  if (disagreements.length === 0) return errors;
  await simulation.advanceTo(simulation.now + LIST_LAG);
  const lasting = findDisagreements(await readPages(simulation, inventory, names));
  return [...errors, ...disagreements.filter((text) => lasting.includes(text))];
}

function* checkIssues(expected: Expectation, all: readonly Issue[], simulation: Simulation): Generator<string> {
  const { masters, now } = simulation;
  const up = masters.filter(({ isUp, isWritable }) => isUp && isWritable).length;
  const outage = up === masters.length ? "" : up < quorumOf(masters.length) ? "no_quorum" : "nodes";
  const aboutNodes = all.filter(isAboutNodes).map(({ kind }) => kind);
  yield* compare("issues about nodes", aboutNodes.join(), outage);

  const issues = all.filter((issue) => !isAboutNodes(issue));
  const found = issues.map(({ severity, kind }) => `${severity} ${kind}`);
  yield* compare("issues", found.sort().join(), expected.issues?.toSorted().join());
  if (issues.some(({ since }) => typeof since !== "number")) yield "since: missing";
  const [first] = issues;
  if (first === undefined) return;
  yield* compare("locks of the issue", first.locks, expected.lockCount);
  yield* compare("PID", first.client?.pid, expected.pid);
  const clearsAt = now + (first.freeFromMs ?? Number.POSITIVE_INFINITY) / 1000;
  if (expected.clearsAt !== undefined && Math.abs(clearsAt - expected.clearsAt) > 1)
    yield* compare("clearing time", Math.round(clearsAt), expected.clearsAt);
  if (issues.length === 1) yield* compare("advice of the issue", first.advice?.action, expected.advice);
}

/** Principle 4. Only the issue of an absent client or a closed connection changes its ID with its severity: from the deployment's to that one holder's. */
function* checkIds(all: readonly Issue[], known: Map<string, string>): Generator<string> {
  const issues = all.filter((issue) => !isAboutNodes(issue));
  if (issues.length === 0) known.clear();
  for (const { kind, severity, id, connection } of issues.length === 1 ? issues : []) {
    const key = kind === "client" || connection ? `${severity} ${kind}` : kind;
    if ((known.get(key) ?? id) !== id) yield `ID: that of the ${key} issue changed`;
    known.set(key, id);
  }
}

function* checkLock(expected: Expectation, detail: Detail, pages: Pages, simulation: Simulation): Generator<string> {
  const hasNodesDown = simulation.masters.some(({ isUp }) => !isUp);
  const statuses = [expected.status ?? []].flat().map((each) => (hasNodesDown && each === "held" ? "at_risk" : each));
  yield* compare<string | undefined>("status", detail.status, expected.status && statuses);
  const advice = hasNodesDown && expected.advice === "none" ? ["none", "wait", "investigate"] : expected.advice;
  yield* compare<string>("advice", detail.advice.action, advice);
  yield* compare("holder", detail.holder?.client?.status, expected.holder);
  for (const [kind, isExpected] of Object.entries(expected.evidence ?? {})) {
    const isFound = detail.evidence.some((each) => each.kind === kind);
    yield* compare(`evidence ${kind}`, isFound, isExpected);
  }
  const validFor = Math.max(0, (expected.validUntil ?? 0) - simulation.now);
  const shownFor = (detail.holderValidityMs ?? Number.POSITIVE_INFINITY) / 1000;
  // One percent is allowed for clock drift.
  if (expected.validUntil !== undefined && Math.abs(shownFor - validFor) > 0.5 + validFor / 100)
    yield `validity: expected ${validFor}s, found ${shownFor}s`;
  if (expected.waiting === undefined) return;
  for (const { waiting } of [detail, ...pages.locks.filter(({ resource }) => resource === detail.resource)]) {
    yield* compare("waiting", waiting?.count, expected.waiting);
    const longestMs = waiting?.longestMs ?? 1;
    if (longestMs <= 0 || longestMs > simulation.longestWaitMs(detail.resource) + 1000)
      yield "waiting: the longest wait is impossible";
  }
}

function compareLists(what: string, found: readonly string[], expected?: readonly string[]): Generator<string> {
  return compare(what, found.join(", "), expected?.join(", "));
}

function* compare<Value>(what: string, found: Value, expected: OneOf<Value> | undefined): Generator<string> {
  if (expected !== undefined && !isOneOf(found, expected))
    yield `${what}: expected ${JSON.stringify(expected)}, found ${JSON.stringify(found)}`;
}
