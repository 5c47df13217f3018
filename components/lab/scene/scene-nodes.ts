import type { LabEvent } from "@/lib/contract";
import { formatDuration } from "@/lib/web";
import { SEEN_WITHIN_MS } from "../playback/run-at";

type NodeEvent = Extract<LabEvent, { readonly kind: "node" }>;

/** Smaller clock offsets are ignored, because the measurement is not exact on a busy machine. Milliseconds. */
const WRONG_MS = 500;

interface SceneKey {
  readonly resource: string;
  readonly holder: string;
  /** Remaining time, and its share of the TTL; null = no expiry. */
  readonly expiry: { readonly leftMs: number } | null;
  /** False if the node has stored it after it was last read. */
  readonly isSeen: boolean;
}

interface Trouble {
  readonly kind: "clock" | "disk";
  readonly text: string;
}

export interface SceneNode {
  readonly name: string;
  readonly state: NodeEvent["state"];
  /** Faults of its clock and its disk. */
  readonly troubles: readonly Trouble[];
  readonly keys: readonly SceneKey[];
}

/** Each node as it was last read, with the changes that it has confirmed since. */
export function nodesAt(past: readonly LabEvent[], atMs: number): readonly SceneNode[] {
  return [...new Map(past.flatMap((event) => (event.kind === "node" ? [[event.node, event]] : []))).values()]
    .map(({ node, state, keys, atMs: seenMs }) => ({
      name: node,
      state,
      troubles: state === "down" ? [] : [...clockTrouble(node, past), ...diskTrouble(node, past)],
      keys: past
        .filter((event) => state !== "down" && event.atMs > seenMs && atMs - event.atMs < SEEN_WITHIN_MS)
        .reduce<readonly SceneKey[]>(
          (now, event) => applyEvent(now, event, node, past),
          keys.map(keyAt(atMs - seenMs)),
        ),
    }))
    .sort((a, b) => a.name.localeCompare(b.name));
}

/** A key some time after it was read. */
function keyAt(laterMs: number) {
  return ({ resource, holder, expiry }: NodeEvent["keys"][number]): SceneKey => {
    if (expiry === null) return { resource, holder, expiry, isSeen: true };
    return { resource, holder, expiry: { leftMs: Math.max(0, expiry.leftMs - laterMs) }, isSeen: true };
  };
}

/** The keys of a node after an event whose effect has not been read yet. */
function applyEvent(
  keys: readonly SceneKey[],
  event: LabEvent,
  node: string,
  past: readonly LabEvent[],
): readonly SceneKey[] {
  const store = (resource: string, holder: string | undefined): readonly SceneKey[] => {
    if (keys.some((key) => key.resource === resource && key.holder === holder)) return keys;
    const others = keys.filter((key) => key.resource !== resource);
    return holder === undefined ? others : [...others, { resource, holder, expiry: null, isSeen: false }];
  };
  const vote = "votes" in event ? event.votes.find((each) => each.node === node)?.kind : undefined;
  if (event.kind === "granted" && vote === "granted") return store(event.resource, event.holder);
  if (event.kind === "operator" && event.node === node && event.outcome === "done")
    return store(event.resource, event.holder);
  if (event.kind !== "released" || vote !== "released") return keys;
  const grant = past.filter((each) => each.kind === "granted").find(({ id }) => id === event.id);
  return keys.filter(({ holder }) => holder !== grant?.holder);
}

function clockTrouble(node: string, past: readonly LabEvent[]): readonly Trouble[] {
  const measured = past.findLast((event) => event.kind === "clock" && event.node === node);
  if (measured?.kind !== "clock" || Math.abs(measured.offsetMs) < WRONG_MS) return [];
  const isEmulated = faultsOf(node, past).some((fault) => fault.isEmulated === true);
  const by = `${formatDuration(Math.abs(measured.offsetMs))} ${measured.offsetMs > 0 ? "ahead" : "behind"}`;
  return [{ kind: "clock", text: `clock ${by}${isEmulated ? ", emulated" : ""}` }];
}

function diskTrouble(node: string, past: readonly LabEvent[]): readonly Trouble[] {
  const fsyncMs = faultsOf(node, past).findLast((fault) => fault.fsyncMs !== undefined)?.fsyncMs ?? 0;
  return fsyncMs === 0 ? [] : [{ kind: "disk", text: `slow disk: fsync ${formatDuration(fsyncMs)}` }];
}

function faultsOf(node: string, past: readonly LabEvent[]) {
  return past.filter((event) => event.kind === "fault").filter(({ target }) => target === `node ${node}`);
}
