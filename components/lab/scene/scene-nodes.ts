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
  /** False if the node has granted it after it was last read. */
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

/** Each node as it was last read, with the locks it has granted since. */
export function nodesAt(past: readonly LabEvent[], atMs: number): readonly SceneNode[] {
  return [...new Map(past.flatMap((event) => (event.kind === "node" ? [[event.node, event]] : []))).values()]
    .map(({ node, state, keys, atMs: seenMs }) => ({
      name: node,
      state,
      troubles: state === "down" ? [] : [...clockTrouble(node, past), ...diskTrouble(node, past)],
      keys: withGiven(keys.map(keyAt(atMs - seenMs)), state === "down" ? [] : givenSince(node, { seenMs, atMs }, past)),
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

/** Locks granted after the last read, if they are recent and not released. */
function givenSince(
  node: string,
  { seenMs, atMs }: { readonly seenMs: number; readonly atMs: number },
  past: readonly LabEvent[],
): readonly SceneKey[] {
  const released = new Set(past.flatMap((event) => (event.kind === "released" ? [event.id] : [])));
  return past
    .filter((event) => event.kind === "granted")
    .filter((event) => event.atMs > seenMs && atMs - event.atMs < SEEN_WITHIN_MS && !released.has(event.id))
    .filter(({ votes }) => votes.some((vote) => vote.node === node && vote.kind === "granted"))
    .map(({ resource, holder }) => ({ resource, holder, expiry: null, isSeen: false }));
}

/** Adds the keys granted since, which replace older ones of the same resource. */
function withGiven(seen: readonly SceneKey[], given: readonly SceneKey[]): readonly SceneKey[] {
  const byResource = new Map(seen.map((key) => [key.resource, key]));
  for (const key of given) if (byResource.get(key.resource)?.holder !== key.holder) byResource.set(key.resource, key);
  return [...byResource.values()];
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
