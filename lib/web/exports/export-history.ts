import { type AuditEntry, type AuditList, type HistoryEvent, isServerEvent } from "@/lib/contract";
import { actionsOf } from "../queries/use-audit";
import { type EventFilter, historyQuery } from "../queries/use-history";
import { call } from "../requests/request";
import { csvFile, type ExportedFile, type ExportFormat, isoTime } from "./export-locks";

const PAGE_ENTRIES = 500;
/** Limit, because the page holds the whole file in memory. */
const PAGES_MAX = 400;

type Cell = string | number | null;
type Row = readonly [at: number, until: number | null, kind: string, subject: string, ...more: Cell[]];

const COLUMNS = ["at", "until", "kind", "subject", "action", "person", "outcome", "reason", "details"];

/** Everything that happened in a range and fits the filter: all actions, not only those that the page shows. @throws ApiError */
export async function exportHistory(
  range: { readonly from: number; readonly to: number },
  filter: EventFilter,
  format: ExportFormat,
): Promise<ExportedFile> {
  const history = await call("GET /history", { query: { ...historyQuery(range, filter), tz: "UTC" } });
  const isAction = filter.kind === null || filter.kind === "action";
  const { entries, hasAll } = isAction ? await readActions(range, filter) : { entries: [], hasAll: true };
  const isWhole = hasAll && !history.omissions?.some(({ cause }) => cause === "limit");
  const others = history.events.filter(({ kind }) => kind !== "action" && kind !== "more");
  const times = [range.from, range.to].map((at) => new Date(at).toISOString().slice(0, 16).replaceAll(":", "-"));
  const name = `history-${times.join("-to-")}Z${isWhole ? "" : "-partial"}.${format}`;
  const actions = actionsOf(entries);
  if (format === "json") {
    const all = { ...history, events: others, actions };
    return { name, type: "application/json", text: `${JSON.stringify(all, null, 2)}\n` };
  }
  const rows = [...others.map(rowOfEvent), ...actions.flatMap(({ entry }) => rowsOfAction(entry))];
  return csvFile(name, [
    COLUMNS,
    ...rows
      .toSorted((a, b) => b[0] - a[0])
      .map(([at, until, ...rest]) => [isoTime(at), until === null ? null : isoTime(until), ...rest]),
  ]);
}

async function readActions(range: { readonly from: number; readonly to: number }, filter: EventFilter) {
  const { kind: _, ...query } = historyQuery(range, filter);
  const entries: AuditEntry[] = [];
  let cursor: string | null = "";
  for (let pages = 0; cursor !== null && pages < PAGES_MAX; pages += 1) {
    const page: AuditList = await call("GET /audit", { query: { ...query, limit: PAGE_ENTRIES, cursor } });
    entries.push(...page.entries);
    cursor = page.nextCursor;
  }
  return { entries, hasAll: cursor === null };
}

/** The details of an action on several resources. Only the outcome of a bulk action has `items`. */
interface SeveralResources {
  readonly resources?: readonly string[];
  readonly items?: readonly { readonly resource: string; readonly outcome?: string | null }[];
}

/** One row for each resource of an action, with its own outcome and details. */
function rowsOfAction({ at, target, action, actor, phase, outcome, reason, details }: AuditEntry): Row[] {
  const row = (subject: string, result: string | null, own: unknown): Row => {
    const known = phase === "intent" ? "not known" : result;
    return [at, null, "action", subject, action, actor, known, reason, JSON.stringify(own)];
  };
  const { resources, items, ...shared }: SeveralResources = Object(details);
  if (!Array.isArray(resources) || resources.length < 2) return [row(target, outcome, details)];
  return Array.isArray(items)
    ? items.map((item) => row(item.resource, item.outcome ?? null, { ...shared, ...item }))
    : resources.map((resource) => row(resource, outcome, shared));
}

function rowOfEvent(event: HistoryEvent): Row {
  const { at, kind } = event;
  const row = (until: number | null, subject: string, details: object): Row => {
    return [at, until, kind, subject, null, null, null, null, JSON.stringify(details)];
  };
  if (isServerEvent(event))
    return row(event.until, event.nodes.join(" "), { lost: event.lost, fates: event.fates, holds: event.holds });
  switch (event.kind) {
    case "double_holder":
      return row(null, event.incident.lock.resource, event.incident);
    case "rerun":
      return row(null, event.lock.resource, { expiredAt: isoTime(event.expiredAt) });
    case "node":
      return row(event.until, event.node, { state: event.state });
    case "ttl":
    case "stuck":
      return row(event.until, event.name, { locks: event.locks, evidence: event.evidence });
    case "outage":
      return row(event.until, event.nodes.join(" "), { voting: event.voting, n: event.n });
    default:
      return row("until" in event ? event.until : null, "", {});
  }
}
