import type { LabEvent } from "@/lib/contract";
import type { Stretch } from "./lanes";

type NodeEvent = Extract<LabEvent, { readonly kind: "node" }>;

/** The states and the keys of one node. */
export interface NodeLane {
  readonly name: string;
  readonly states: readonly (Stretch & { readonly state: NodeEvent["state"] })[];
  readonly keys: readonly (Stretch & { readonly resource: string; readonly holder: string })[];
}

export function nodeLane(name: string, events: readonly LabEvent[], spanMs: number): NodeLane {
  const own = events.filter((event): event is NodeEvent => event.kind === "node" && event.node === name);
  const parts = own.map(({ state, keys, atMs }, index) => {
    return { state, keys, stretch: { fromMs: atMs, untilMs: own[index + 1]?.atMs ?? spanMs } };
  });
  const keys = parts.flatMap((part) =>
    part.keys.map(({ resource, holder, expiry }) => {
      const { fromMs, untilMs } = part.stretch;
      // A paused node cannot be read, but its keys still expire.
      const expiresMs = part.state === "paused" && expiry !== null ? fromMs + expiry.leftMs : untilMs;
      return { resource, holder, fromMs, untilMs: Math.min(untilMs, expiresMs) };
    }),
  );
  return {
    name,
    states: joined(
      parts.map(({ state, stretch }) => ({ state, ...stretch })),
      ({ state }) => state,
    ),
    keys: joined(keys, tokenName),
  };
}

/** Joins parts of the same name that follow each other. */
function joined<Part extends Stretch>(parts: readonly Part[], nameOf: (part: Part) => string): readonly Part[] {
  const bars: Part[] = [];
  for (const part of parts) {
    const at = bars.findLastIndex((bar) => nameOf(bar) === nameOf(part));
    const before = bars[at];
    if (before?.untilMs === part.fromMs) bars[at] = { ...before, untilMs: part.untilMs };
    else bars.push(part);
  }
  return bars;
}

/** A token of a lock, and the number of nodes that had it, by period. `holder` is its fingerprint. */
export interface Present {
  readonly resource: string;
  readonly holder: string;
  /** Periods without any node are left out. */
  readonly presence: readonly (Stretch & { readonly nodes: number })[];
}

/** The tokens that the nodes had, without regard to what clients believe. */
export function presentTokens(lanes: readonly Pick<NodeLane, "keys">[]): readonly Present[] {
  const allKeys = lanes.flatMap(({ keys }) => keys);
  const tokens = Map.groupBy(allKeys, tokenName);
  return [...tokens.values()].flatMap((keys) => {
    const [first] = keys;
    const times = [...new Set(keys.flatMap(({ fromMs, untilMs }) => [fromMs, untilMs]))].sort((a, b) => a - b);
    const presence = times.slice(1).map((untilMs, index) => {
      const fromMs = times[index] ?? untilMs;
      return { fromMs, untilMs, nodes: keys.filter((key) => key.fromMs <= fromMs && untilMs <= key.untilMs).length };
    });
    if (first === undefined) return [];
    return [{ resource: first.resource, holder: first.holder, presence: presence.filter(({ nodes }) => nodes > 0) }];
  });
}

function tokenName({ resource, holder }: Pick<Present, "resource" | "holder">): string {
  return `${resource} ${holder}`;
}
