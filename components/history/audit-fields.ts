import {
  capitalize,
  escapeInvisible,
  formatDuration,
  type HolderClient,
  readableKey,
  resourceIdOf,
} from "@/lib/contract";
import type { UndoItem } from "@/lib/web";
import { formatProcess } from "../clients/client-identity";

/** One labelled field of an audit entry. `at` is Unix time in milliseconds. */
export type AuditField = { readonly label: string } & (
  | { readonly kind: "lines"; readonly lines: readonly string[] }
  | { readonly kind: "time"; readonly at: number }
);

type Fields = Readonly<Record<string, unknown>>;

/** Other names are split into words: `fencingToken` becomes "Fencing token". */
const LABELS: Readonly<Record<string, string>> = {
  act: "Command",
  aheadMs: "Clock offset",
  cause: "Alert ID",
  data: "Node data",
  expectedHoldMs: "Expected hold time",
  failure: "Error",
  fingerprint: "Holder ID",
  fsyncMs: "Fsync delay",
  id: "ID",
  isGuarded: "Restart guard",
  items: "Locks",
  keepAliveForMs: "Maximum hold time",
  keyExpiresAt: "Original expiry",
  kind: "Treat as",
  ms: "Latency",
  mutedBy: "Created by",
  n: "Nodes",
  newestAt: "Newest entry",
  oldestAt: "Oldest entry",
  on: "Applies to",
  pid: "PID",
  replacement: "Replacement holder ID",
  run: "Run ID",
  runbookUrl: "Runbook URL",
  time: "Saved",
  tokenExpiresAt: "Original expiry",
  ttlMs: "TTL",
  until: "Ends",
  waitMs: "Wait timeout",
};

/** Stored so that an action can be finished or undone. */
const INTERNAL_FIELDS: readonly string[] = ["records", "undoId"];
const TIME_FIELDS: readonly string[] = ["keyExpiresAt", "newestAt", "oldestAt", "time", "tokenExpiresAt", "until"];
/** Fields whose values are API codes. All other text may be a user's and is shown unchanged. */
const CODE_FIELDS: readonly string[] = ["act", "endedBy", "kind", "outcome", "result", "vote"];

const CODE_WORDS: Readonly<Record<string, string>> = {
  changed: "other token, skipped",
  deafen: "block responses",
  deleted: "key deleted",
  expired: "force-expired",
  gone: "no key",
  mend: "restore",
  partial: "partially applied",
  unreachable: "no reply",
};

/** The details of an audit entry, for display. Entries outlive releases, so a field of any name and type is accepted. */
export function listAuditFields(details: unknown): readonly AuditField[] {
  if (!isRecord(details)) return [];
  return Object.entries(details).flatMap(([name, value]): AuditField[] => {
    const label = isClient(value) ? "Holder" : formatLabel(name);
    if (/^(token|key)ExpiresAt$/.test(name) && value === null) return [{ kind: "lines", label, lines: ["no TTL"] }];
    if (value === null || INTERNAL_FIELDS.includes(name) || isRepeated(name, details)) return [];
    const at = TIME_FIELDS.includes(name) ? readTime(value) : null;
    return [at === null ? { kind: "lines", label, lines: formatLines(name, value) } : { kind: "time", label, at }];
  });
}

/** The keys of a removal whose values a console kept for an undo. */
export function listRestorable(target: string, details: unknown): UndoItem[] {
  if (!isRecord(details)) return [];
  const locks = Array.isArray(details.items) ? details.items.filter(isRecord) : [{ ...details, resource: target }];
  return locks.flatMap(({ resource, undoId }: Fields) =>
    typeof resource === "string" && typeof undoId === "string" ? { id: resourceIdOf(resource), resource, undoId } : [],
  );
}

/** Whether another field says the same in a more readable form. */
function isRepeated(name: string, details: Fields): boolean {
  if (name === "expiries") return ["tokenExpiresAt", "keyExpiresAt", "records"].some((key) => key in details);
  if (name === "resources") return "items" in details;
  return name === "cause" && ("resource" in details || "pattern" in details || "alert" in details);
}

function formatLabel(name: string): string {
  return lookUp(LABELS, name) ?? capitalize(splitWords(name.replace(/Ms$/, "")));
}

function splitWords(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
}

function readTime(value: unknown): number | null {
  const at = typeof value === "number" || typeof value === "string" ? new Date(value).getTime() : Number.NaN;
  return Number.isNaN(at) ? null : at;
}

function formatLines(name: string, value: unknown): readonly string[] {
  if (!Array.isArray(value)) return [formatValue(name, value)];
  return value.map((item: unknown) => {
    if (isRecord(item) && typeof item.node === "string") return `${item.node}: ${formatNodeResult(item)}`;
    if (isRecord(item) && typeof item.resource === "string")
      return `${readableKey(item.resource)}: ${formatLock(item)}`;
    return formatValue(name, item);
  });
}

function formatValue(name: string, value: unknown): string {
  if (typeof value === "boolean") return value ? "yes" : "no";
  if (typeof value === "number" && /(^m|M)s$/.test(name))
    return (value < 0 ? "-" : "") + formatDuration(Math.abs(value));
  if (name === "harm" && isRecord(value))
    return formatValue("kind", isRecord(value.finding) ? value.finding.kind : "none");
  if (isClient(value)) return escapeInvisible(`${value.name} on ${formatProcess(value)} (${value.status})`);
  if (isRecord(value) && !Array.isArray(value)) {
    return Object.entries(value)
      .map(([field, each]) => `${splitWords(field)}: ${formatValue(field, each)}`)
      .join(", ");
  }
  if (typeof value !== "string") return JSON.stringify(value);
  return CODE_FIELDS.includes(name) ? (lookUp(CODE_WORDS, value) ?? value.replaceAll("_", " ")) : readableKey(value);
}

/** A vote, or what an action did on one node: `refused, held by 8f3a91c2, TTL 29.9s`. */
function formatNodeResult({
  vote,
  result,
  isRefused,
  admitted,
  resource,
  holder,
  remainingMs,
  reason,
}: Fields): string {
  // The time that is left of a quarantine is not a TTL.
  const timeLabel = vote === "quarantined" ? "ends in" : result === "unreachable" ? "estimated TTL" : "TTL";
  return joinParts([
    typeof admitted === "boolean"
      ? admitted
        ? "admitted"
        : "not admitted"
      : formatValue("result", isRefused === true ? "refused" : (vote ?? result ?? "unknown")),
    typeof resource === "string" && readableKey(resource),
    typeof holder === "string" && `held by ${holder}`,
    typeof remainingMs === "number" && `${timeLabel} ${formatDuration(remainingMs)}`,
    typeof reason === "string" && reason,
  ]);
}

/** One lock of a bulk action: `force-expired, holder ID 8f3a91c2 (a, b: key deleted; c: no reply)`. */
function formatLock({ outcome, fingerprint, client, nodes }: Fields): string {
  const byResult = Map.groupBy(Array.isArray(nodes) ? nodes.filter(isRecord) : [], formatNodeResult);
  const results = [...byResult].map(([result, on]) => `${on.map(({ node }) => node).join(", ")}: ${result}`).join("; ");
  const summary = joinParts([
    outcome !== undefined && formatValue("outcome", outcome),
    typeof fingerprint === "string" && `holder ID ${fingerprint}`,
    isClient(client) && `held by ${formatValue("client", client)}`,
  ]);
  return results === "" ? summary : `${summary} (${results})`;
}

function joinParts(parts: readonly (string | false)[]): string {
  return parts.filter((part) => part !== false).join(", ");
}

function lookUp(words: Readonly<Record<string, string>>, name: string): string | undefined {
  return Object.hasOwn(words, name) ? words[name] : undefined;
}

function isClient(value: unknown): value is HolderClient {
  return isRecord(value) && typeof value.name === "string" && typeof value.pid === "number";
}

function isRecord(value: unknown): value is Fields {
  return typeof value === "object" && value !== null;
}
