// Reads one key directly from the nodes, bypassing the mirror.

import { AppError, describeRefusals, joinWithAnd, readableKey } from "@/lib/contract";
import { type Fault, type NodeReading, quorumOf } from "@/lib/engine/core";
import { fingerprintOfBytes } from "@/lib/engine/redis";
import { PAUSE_ATTEMPTS } from "@/lib/locks";
import { type KeyReading, type Master, toKeySample } from "@/lib/masters";
import type { Identity } from "@/lib/masters/layouts";
import { REVOKED_LAYOUT_ID } from "@/lib/masters/layouts";
import type { ActionContext } from "../context";
import type { RemovalRequest } from "./request";

const KEY_DENIED = "the console's Redis user has no permission to read this key (NOPERM)";
const IF_CHANGING = `If the value keeps changing, check that the holder's work has stopped, ${PAUSE_ATTEMPTS}, and preview again.`;
const REWRITTEN = `The key is still there, but its value has changed. Nothing was changed by the console. ${IF_CHANGING}`;

/** One node as it was read for this action. */
export interface NodeRead {
  readonly master: Master;
  readonly reading: NodeReading;
  /** With the key's value, which must not leave lib/api/actions. */
  readonly key: KeyReading | null;
  readonly identity: Identity | null;
  /** When the request was sent and the reply arrived, in monotonic milliseconds. */
  readonly sentAt: number;
  readonly readAt: number;
  /** Why it did not answer; null when it did. */
  readonly fault: Fault["kind"] | null;
}

export function readNodes(context: ActionContext, resource: string): Promise<NodeRead[]> {
  return Promise.all(context.cluster.masters.map((master) => readNode(context, master, resource)));
}

export async function readNode(
  { cluster: { layouts, inventory } }: ActionContext,
  master: Master,
  resource: string,
): Promise<NodeRead> {
  const sentAt = inventory.clock.now();
  const answer = await master.read([resource], { isRequested: true });
  const readAt = inventory.clock.now();
  const nothing = { master, sentAt, readAt, key: null, identity: null, fault: null };
  if (answer.kind !== "readings") {
    const reason = "reason" in answer ? answer.reason : "timeout";
    return { ...nothing, reading: { kind: "unknown", reason }, fault: answer.kind };
  }
  const key = answer.readings[0];
  if (key === undefined || key.type === "none") return { ...nothing, reading: { kind: "free" } };
  if (key.type === "unknown") return { ...nothing, reading: { kind: "unknown", reason: KEY_DENIED }, fault: "error" };
  const { type, remainingMs } = key;
  const sample = toKeySample(key, Date.now() + (master.status().clockOffsetMs ?? 0));
  const identity = layouts.identify(sample);
  const owner = identity?.owner ?? sample.value;
  const reading: NodeReading =
    owner === null
      ? { kind: "foreign", type, remainingMs }
      : { kind: "token", fingerprint: fingerprintOfBytes(owner), remainingMs };
  return { master, sentAt, readAt, key, identity, reading, fault: null };
}

/** The error for a token that no reading shows: `lock_changed`, or `quorum_unreachable` if too few nodes answered. */
export function createNotHeldError(
  { resource, holdId }: Pick<RemovalRequest, "resource" | "holdId">,
  nodes: readonly NodeRead[],
  isRewritten = false,
): AppError {
  const answered = nodes.filter(({ reading }) => reading.kind !== "unknown").length;
  const votes = nodes.map(({ master, reading: { kind, ...facts }, fault }) => {
    return { node: master.id, vote: fault ?? kind, ...facts };
  });
  if (answered < quorumOf(nodes.length)) {
    const message =
      nodes.length === 1
        ? `The server could not be read, so it is unknown whether ${readableKey(resource)} is still held.`
        : `Only ${answered} of ${nodes.length} nodes could be read, so it is unknown whether ${readableKey(resource)} is still held.`;
    const refusals = describeRefusals(
      nodes.flatMap(({ master, reading, fault }) =>
        fault === "error" && reading.kind === "unknown"
          ? { node: master.id, reason: reading.reason, isRefused: true }
          : [],
      ),
    );
    return new AppError("quorum_unreachable", [message, ...refusals].join(" "), { details: { votes } });
  }
  // The ID may be mistyped, so this does not say that a node ever had it.
  const notHeld = `No node${answered < nodes.length ? " that responded" : ""} has this lock with that holder ID.`;
  const details = { votes, ...(isRewritten && { isRewritten }) };
  // Every attempt may raise a number, which a command that reads the key once cannot see.
  const isNumber = nodes.some(({ key }) => isNumeric(key));
  const tokens = nodes.flatMap(({ reading, identity }) =>
    reading.kind === "token" && identity?.recognition.id !== REVOKED_LAYOUT_ID ? reading.fingerprint : [],
  );
  const isTaken = tokens.some((token) => tokens.filter((each) => each === token).length >= quorumOf(nodes.length));
  if (holdId !== undefined && isTaken && !isNumber && !isRewritten)
    return new AppError("lock_changed", "Another client holds it now. Nothing was deleted.", { details });
  const unchanged = isNumber ? `Nothing was changed. The key holds a number. ${IF_CHANGING}` : "Nothing was changed.";
  return new AppError("lock_changed", `${notHeld} ${isRewritten ? REWRITTEN : unchanged}`, { details });
}

export function isNumeric(key: KeyReading | null): boolean {
  return /^-?\d{1,12}$/.test(key?.value ?? "");
}

/** The refusal for a key that has had another value since the preview, but was not seen free. */
export function createRewrittenError(): AppError {
  return new AppError("lock_changed", REWRITTEN, { details: { isRewritten: true } });
}

/** @param unclearNodes those that have the force-expired value, in a key that may be old or newer */
export function createNoOldKeyError(unreadNodes: readonly string[], unclearNodes: readonly string[] = []): AppError {
  const sentences = [
    unreadNodes.length === 0
      ? `No old key is left${unclearNodes.length === 0 ? "" : " that the console can identify"}.`
      : `An old key may remain on ${joinWithAnd(unreadNodes)}, which cannot be read.`,
    unclearNodes.length > 0 &&
      `The same value is on ${joinWithAnd(unclearNodes)}, but it cannot be told from a new holder's key.`,
    "Nothing was changed.",
  ];
  const message = sentences.filter(Boolean).join(" ");
  return new AppError("lock_changed", message, { details: { unreadNodes, unclearNodes } });
}
