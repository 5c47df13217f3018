import { countOf, joinWithAnd } from "../../helpers/words";
import { CONNECTION_LABELS, type HolderConnection } from "../../schemas/holders/holder-connection";
import { nameServer, type OnServer } from "./server-names";

/** What a force-expire or revoke will do, and did, on one node. Labels on pages and in the CLI; the API keeps its own names. */
const NODE_RESULT_LABELS = {
  deleted: { will: "key will be deleted", did: "key deleted" },
  revoked: { will: "token will be replaced, TTL kept", did: "token replaced, TTL kept" },
  changed: { will: "other token: skipped", did: "other token or expiry: skipped" },
  gone: { will: "no key", did: "no key" },
  unreachable: { will: "no reply: key may remain", did: "no reply: key may remain" },
} as const;

export interface NodeOutcome extends OnServer {
  readonly result: keyof typeof NODE_RESULT_LABELS;
  readonly reason: string | null;
  readonly isRefused?: true;
  readonly isKept?: true;
}

export function labelNodeResult(
  { result, isRefused, isKept }: Omit<NodeOutcome, "node" | "reason">,
  isDryRun: boolean,
): string {
  if (isRefused) return "refused: key may remain";
  return isKept ? "same value: key stays" : NODE_RESULT_LABELS[result][isDryRun ? "will" : "did"];
}

/** Such as "a key stays on b", for the keys that have the value but may be another hold's; null without any. */
export function describeKeptKeys(
  nodes: readonly Pick<NodeOutcome, "node" | "server" | "isKept">[] = [],
): string | null {
  const kept = nodes.flatMap((each) => (each.isKept ? nameServer(each) : []));
  return kept.length === 0 ? null : `${kept.length === 1 ? "a key stays" : "keys stay"} on ${joinWithAnd(kept)}`;
}

/** One sentence for each reason with which nodes refused a request. */
export function describeRefusals(nodes: readonly Omit<NodeOutcome, "result">[] = []): string[] {
  const refused = nodes.filter(({ isRefused }) => isRefused);
  return [...Map.groupBy(refused, ({ reason }) => reason ?? "")].map(
    ([reason, group]) => `Refused by ${group.map(nameServer).join(", ")}: ${reason.replace(/\.$/, "")}.`,
  );
}

/** A holder's connection on one line, for previews, commands and alerts. */
export function summarizeConnection(
  { status, closedAt, address, name, library, note }: HolderConnection,
  formatTime: (at: number) => string = formatUtc,
): string {
  const state = `${CONNECTION_LABELS[status]}${closedAt === null ? "" : ` at ${formatTime(closedAt)}`}`;
  const identity = [address, name, library].filter((part) => part !== null).join(", ");
  return `${state}${identity && ` (${identity})`}${note === undefined ? "" : `: ${note}`}.`;
}

function formatUtc(at: number): string {
  return new Date(at).toISOString().replace(/\.\d+/, "");
}

/** Such as "Connection open for 2 locks." Says nothing about holds without a known connection. */
export function tallyConnections(
  connections: readonly (Pick<HolderConnection, "status"> | null | undefined)[],
): string[] {
  return Object.entries(CONNECTION_LABELS).flatMap(([status, label]) => {
    const { length } = connections.filter((each) => each?.status === status);
    return length === 0 ? [] : `${label} for ${countOf(length, "lock")}.`;
  });
}

interface BulkResult {
  readonly answer: { readonly warnings?: readonly { readonly kind: string; readonly text: string }[] } | null;
  readonly error?: { readonly code: string; readonly message: string } | null;
}

/** What the counts of a bulk action leave out, each once: a failover during it, or that it is not recorded yet. */
export function listBulkCaveats(results: readonly BulkResult[]): string[] {
  const texts = results.flatMap(({ answer, error }) => [
    ...(answer?.warnings ?? []).flatMap(({ kind, text }) => (kind === "failover" ? text : [])),
    ...(answer !== null && error?.code === "not_recorded" ? [error.message] : []),
  ]);
  return [...new Set(texts)];
}
