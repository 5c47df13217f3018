// Reads the list, the families, the issues and each lock's page, and compares them with the truth and with each other.

import type { Issue, LockDetail, LockState } from "@/lib/contract";
import type { HeldFamily } from "@/lib/locks";
import { readCluster } from "../observe";
import type { Report } from "./check-changes";
import { checkVerdict } from "./check-verdicts";
import type { Mutant } from "./requests";
import type { Finding, Score } from "./score";
import type { World } from "./world";

/** A list follows the nodes within this time, in seconds, also where they are polled. */
const SETTLES = 2.5;

/** A row may lag behind a page for a moment, so a disagreement counts only if a second look finds it again. */
export async function inspect(world: World, score: Score, mutant: Mutant = {}): Promise<void> {
  const isLag = ({ check }: Finding): boolean => check === "disagreement";
  const first = await look(world, score, mutant);
  const second = first.some(isLag) ? await look(world, score, mutant) : [];
  const isRepeated = ({ kind, lock }: Finding): boolean =>
    second.some((each) => each.kind === kind && each.lock === lock);
  score.findings.push(...first.filter((each) => !isLag(each) || isRepeated(each)));
}

async function look(world: World, score: Score, { changeLock = (lock) => lock }: Mutant): Promise<Finding[]> {
  const findings: Finding[] = [];
  const names = world.history.locks.map(({ name }) => name);
  const inventory = await world.waitForConsole();
  const encodeState = (lock: string): string =>
    JSON.stringify([world.listKeys(lock).map(({ node, hold }) => [node, hold]), world.truth.gaps]);
  const before = new Map(names.map((lock) => [lock, encodeState(lock)]));
  const from = world.now;
  world.requests += 1;
  // An open page keeps the console active.
  await inventory.list({ q: "", sort: "resource", limit: 1 });
  await world.pause(SETTLES);
  // A lock without keys is listed only among the problems.
  const lists = await Promise.all(["", "is:problem"].map((q) => inventory.list({ q, sort: "resource", limit: 1000 })));
  const locks = [...new Map(lists.flatMap((list) => list.locks).map((lock) => [lock.resource, lock])).values()];
  const [families, causes] = await Promise.all([
    inventory.listFamilies(false),
    inventory.issues(readCluster(world.simulation, inventory), false),
  ]);
  const issues = causes.list().causes;
  const reportOn =
    (lock: string): Report =>
    (check, kind, detail) => {
      const where = `inspection at ${world.simulation.now.toFixed(3)}s`;
      findings.push({ check, kind, history: world.history, lock, detail: `${where}: ${JSON.stringify(detail)}` });
    };
  checkFamilies(locks, families, reportOn);
  checkIssues(locks, issues, reportOn);
  const listedAt = world.now;
  for (const name of names) {
    const page = changeLock(await inventory.lookup.detail(name));
    const hasNodeChanged = world.truth.gaps.some(
      (gap) => gap.from > from || (gap.until > from && gap.until < world.now + 1000),
    );
    if (before.get(name) !== encodeState(name) || hasNodeChanged) continue;
    score.count(`inspected: ${page.verdict}`);
    checkVerdict(world, score, reportOn(name), page);
    const listed = locks.find(({ resource }) => resource === name);
    // Time alone changes a status. An issue about earlier holds is listed through an outage, while the page has only the unknown state.
    const isStatusComparable = world.now === listedAt && !(page.verdict === "possibly_held" && page.votes === 0);
    checkList(listed, page, isStatusComparable, reportOn(name));
  }
  world.requests -= 1;
  return findings;
}

function checkList(listed: LockState | undefined, page: LockDetail, isStatusComparable: boolean, report: Report): void {
  const summarize = ({ verdict, votes, status, severity }: LockState): string =>
    `${verdict} ${votes} ${isStatusComparable ? [status, severity] : ""}`;
  if (listed === undefined ? page.votes > 0 && page.certainty === "confirmed" : summarize(listed) !== summarize(page))
    report("disagreement", "the list and the page", [listed && summarize(listed), summarize(page)]);
}

function checkFamilies(
  locks: readonly LockState[],
  families: readonly HeldFamily[],
  reportOn: (lock: string) => Report,
): void {
  const confirmed = locks.filter(({ certainty }) => certainty === "confirmed");
  for (const [name, members] of Map.groupBy(confirmed, ({ family }) => family)) {
    const report = reportOn(members[0]?.resource ?? "");
    const family = families.find((each) => each.family === name);
    const shown = family?.statuses?.flatMap(({ status, locks: count }) => Array(count).fill(status)).sort();
    const statuses = members.map(({ status }) => status).sort();
    if (String(shown) !== String(statuses)) report("disagreement", "a family's statuses", [shown, statuses]);
    // Whether such a lock counts depends on what it was before the outage.
    if (members.some(({ verdict }) => verdict === "possibly_held")) continue;
    const held = members.filter(({ verdict, revoked }) => !revoked && (verdict === "held" || verdict === "at_risk"));
    if (family?.held !== held.length) report("disagreement", "a family's held locks", [family?.held, held.length]);
    const oldest = Math.min(...held.flatMap(({ firstSeenAt }) => firstSeenAt ?? []));
    if (Math.abs((family?.oldestSince ?? Number.POSITIVE_INFINITY) - oldest) > 1)
      report("disagreement", "a family's oldest age", [family?.oldestSince, oldest]);
  }
}

function checkIssues(locks: readonly LockState[], issues: readonly Issue[], reportOn: (lock: string) => Report): void {
  for (const { resource, severity } of locks) {
    const count = issues.filter(({ items }) => items.some((item) => item.resource === resource)).length;
    if (count !== Number(severity !== null))
      reportOn(resource)("disagreement", "a lock and its issue", [severity, count]);
  }
  for (const { items, counts, kind } of issues) {
    // An issue counts a lock without keys as free, also in an outage. No page shows that count.
    if (counts.free > 0) continue;
    const verdicts = items.map((item) => locks.find(({ resource }) => resource === item.resource)?.verdict).sort();
    const shown = Object.entries(counts).flatMap(([verdict, count]) => Array(count).fill(verdict));
    if (String(shown.sort()) !== String(verdicts))
      reportOn(items[0]?.resource ?? "")("disagreement", "an issue's verdicts", [kind, shown, verdicts]);
  }
}
