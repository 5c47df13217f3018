// The one answer of a lock's trace.

import { countOf, describeHolderSearch, type TraceAnswer } from "@/lib/contract";
import { selectFindings, wordFinding } from "../find/find";
import type { Finding, TraceFacts } from "../find/finding";
import { findLastKey, isQueue } from "../find/tests/commands";
import { formatMs } from "../join/measures";
import { CLIENTS_MAX } from "./rows";
import { summarize } from "./summary";

const FINDINGS_MAX = 3;

/** @param warnings what the connections could not see */
export function toAnswer(facts: TraceFacts, found: readonly Finding[], warnings: readonly string[]): TraceAnswer {
  const findings = selectFindings(found)
    .flatMap((each) => wordFinding(each) ?? [])
    .slice(0, FINDINGS_MAX);
  const hasSummary = (findings[0]?.level ?? "remark") === "remark" && findings[0]?.kind !== "counter";
  const { totals, join, node } = facts;
  const isData = totals === null || isQueue(totals) || found.some(({ kind }) => kind === "data_key");
  const holders =
    isData || findLastKey(join, node) !== "held" ? [] : totals.clients.filter(({ role }) => role === "holder");
  const search = describeHolderSearch(holders);
  // Several connections with one key may be two leaders, which only their processes show.
  const isSearchNeeded = holders.length > 1 && hasSummary && join.nodes.length === 1;
  return {
    findings,
    summary: hasSummary ? summarize(facts, found) : null,
    warnings: [
      ...new Set([...warnings, ...listOmissions(facts, found), ...(search && isSearchNeeded ? [search] : [])]),
    ],
    details: [...(search && !isSearchNeeded ? [search] : []), ...listDetails(facts)],
  };
}

/** What the table leaves out. */
function listOmissions({ join }: TraceFacts, found: readonly Finding[]): string[] {
  const listed = found.flatMap(({ kind, databases = [] }) => (kind.startsWith("databases") ? databases : []));
  return [
    ...Array.from(
      join.otherDatabases,
      ([database, { length: count }]) =>
        !listed.includes(database) &&
        `Database ${database} got ${countOf(count, "command")} on this name, with other tokens. Its clients do not exclude those above, and may belong to another application.`,
    ),
    join.clients.length > CLIENTS_MAX &&
      `Only the ${CLIENTS_MAX} busiest of ${join.clients.length} clients are listed.`,
    join.omittedCommands > 0 &&
      `The table and the search for overlaps cover the first ${formatMs(join.until - join.from)}, and leave out ${countOf(join.omittedCommands, "later command")}.`,
  ].filter((note) => note !== false);
}

function listDetails({ join, totals }: TraceFacts): string[] {
  const inferred = join.clients.flatMap(({ isInferred, label }) => (isInferred ? label : [])).slice(0, CLIENTS_MAX);
  const hasChangedHands = join.holds.length > 1 && join.nodes.length === 1;
  return [
    inferred.length > 0 &&
      `The join is inferred from host, thread and time for ${inferred.join(", ")}, whose values repeat or differ by node.`,
    totals?.reading === null
      ? "The key could not be read again, so the roles may be wrong."
      : hasChangedHands &&
        totals?.reading.type !== "none" &&
        "The holder changed during the trace. Roles refer to its end.",
    totals?.isTruncated === true && `Only the first ${totals.clients.length} connections are listed.`,
  ].filter((note) => note !== false);
}
