import {
  type ListFilter,
  LOCK_STATUS_LABELS,
  type LockState,
  listQuery,
  mayLackLocks,
  readableKey,
  readLockPages,
  type Scan,
  toUnicodeEscape,
} from "@/lib/contract";
import { readPage } from "../requests/read-pages";

/** Limit, because the page holds the whole file in memory. */
const LOCKS_MAX = 200_000;

export type ExportFormat = "csv" | "json";

/** The content of an exported list. */
export interface ExportedList {
  readonly locks: readonly LockState[];
  readonly scan: Scan;
  /** Epoch milliseconds by the server's clock. */
  readonly at: number;
  /** False if the list was too long to be read completely. */
  readonly isWhole: boolean;
  /** The parameters of the page's URL. */
  readonly filter: Readonly<Record<"q" | "show" | "sort", string>>;
}

export interface ExportedFile {
  readonly name: string;
  readonly type: string;
  readonly text: string;
}

/** Exports all locks that match the filter. No lock that exists all the time is missed. @throws ApiError */
export async function exportLocks(asked: ListFilter, format: ExportFormat): Promise<ExportedFile> {
  const list = listQuery(asked);
  const { locks, total, scan, readAt } = await readLockPages((range) => readPage(list, range), asked.sort, LOCKS_MAX);
  const filter = { q: asked.q, show: asked.preset, sort: asked.sort };
  return exportedFile({ locks, isWhole: total === locks.length, scan, at: readAt, filter }, format);
}

/** The name contains `partial` if the list may be incomplete. */
export function exportedFile(list: ExportedList, format: ExportFormat): ExportedFile {
  const time = new Date(list.at).toISOString().slice(0, 19).replaceAll(":", "-");
  const isPartial = !list.isWhole || mayLackLocks(list.scan);
  const name = `locks-${time}Z${isPartial ? "-partial" : ""}.${format}`;
  return format === "csv" ? csvFile(name, rowsOf(list.locks)) : { name, type: "application/json", text: jsonOf(list) };
}

type Value = string | number | boolean | null;
type Column = readonly [name: string, value: (lock: LockState) => Value];

// Listed one by one, so that a new field of the API does not get into files.
const COLUMNS: readonly Column[] = [
  ["resource", ({ resource }) => resource],
  ["verdict", ({ verdict }) => verdict],
  ["holderFingerprint", ({ holder }) => holder?.fingerprint ?? null],
  ["holderLabel", ({ holder }) => holder?.label ?? null],
  ["votes", ({ votes }) => votes],
  ["margin", ({ margin }) => margin],
  ["heldForAtLeastMs", ({ heldForAtLeastMs }) => heldForAtLeastMs],
  ["freeFromMs", ({ freeFromMs }) => freeFromMs],
  ["noExpiry", ({ noExpiry }) => noExpiry],
  ["revoked", ({ revoked }) => revoked],
  ["client", ({ layout }) => layout?.label ?? null],
  ["clientConfidence", ({ layout }) => layout?.confidence ?? null],
  ["firstSeenAt", ({ firstSeenAt }) => (firstSeenAt === null ? null : isoTime(firstSeenAt))],
  ["renewals", ({ renewals }) => renewals],
  ["readAt", ({ readAt }) => isoTime(readAt)],
];

/** These come last, because scripts may read the other columns by position. */
const LAST_COLUMNS: readonly Column[] = [
  ["connectionAddress", ({ holder }) => holder?.connection?.address ?? null],
  ["connectionName", ({ holder }) => holder?.connection?.name ?? null],
  ["connectionStatus", ({ holder }) => holder?.connection?.status ?? null],
  ["connectionClosedAt", ({ holder }) => (holder?.connection?.closedAt ? isoTime(holder.connection.closedAt) : null)],
  ["status", ({ status }) => LOCK_STATUS_LABELS[status]],
];

/** A table as a file for spreadsheet programs. Without the byte-order mark, some take UTF-8 for the code page of the machine. */
export function csvFile(name: string, rows: readonly (readonly Value[])[]): ExportedFile {
  const text = rows.map((row) => `${row.map(csvCell).join(",")}\r\n`).join("");
  return { name, type: "text/csv;charset=utf-8", text: `\uFEFF${text}` };
}

function rowsOf(locks: readonly LockState[]): readonly (readonly Value[])[] {
  const head = [...COLUMNS.map(([name]) => name), "nodes", "certainty", ...LAST_COLUMNS.map(([name]) => name)];
  return [
    head,
    ...locks.map((lock) => [
      ...COLUMNS.map(([name, value]) => (name === "resource" ? readableKey(lock.resource) : value(lock))),
      nodesInOneCell(lock),
      lock.certainty,
      ...LAST_COLUMNS.map(([, value]) => value(lock)),
    ]),
  ];
}

function jsonOf({ locks, scan, at, isWhole, filter }: ExportedList): string {
  const rows = locks.map((lock) => ({
    ...Object.fromEntries([...COLUMNS, ...LAST_COLUMNS].map(([name, value]) => [name, value(lock)])),
    nodes: lock.nodes.map(({ node, reading, fingerprint, remainingMs }) => ({
      node,
      reading,
      fingerprint,
      remainingMs,
    })),
    certainty: lock.certainty,
  }));
  const complete = {
    nodesRead: scan.complete,
    nodes: scan.n,
    wholeList: isWhole,
    mayLackLocks: !isWhole || mayLackLocks(scan),
  };
  return `${JSON.stringify({ exportedAt: isoTime(at), filter, complete, locks: rows }, null, 2)}\n`;
}

/** `a=8f3a91c2 b=free c=unknown` */
function nodesInOneCell({ nodes }: LockState): string {
  return nodes.map(({ node, reading, fingerprint }) => `${node}=${fingerprint ?? reading}`).join(" ");
}

/** Text that a spreadsheet reads as a formula. */
const FORMULA = /^\s*[=+\-@]|^[\t\r\n]/;
/** The same within a text. Where lists are separated by semicolons, a spreadsheet begins a new cell there, even between quotes. */
const INNER_FORMULA = /([;\t\r\n][ "]*)(?=[=+\-@])/g;
/** A terminal would act on these, or they would reorder the text. Quoting covers tabs and line ends, but not a lone carriage return. */
const CONTROL = /(?![\t\n]|\r\n)[\p{Cc}\p{Cs}\p{Bidi_Control}\u2028\u2029]/gu;

/**
 * One cell of a CSV file (RFC 4180).
 *
 * Text that a spreadsheet would read as a formula gets an apostrophe in front. Otherwise a client that can write a key could run a formula
 * on the machine that opens the file.
 */
export function csvCell(value: Value): string {
  if (value === null) return "";
  if (typeof value !== "string") return String(value);
  const text = (FORMULA.test(value) ? "'" : "") + value.replace(INNER_FORMULA, "$1'").replace(CONTROL, toUnicodeEscape);
  return /[",;\t\r\n]|^\s|\s$/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

export function isoTime(epochMs: number): string {
  return new Date(epochMs).toISOString();
}
