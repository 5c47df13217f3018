import type { LabEvent, LabRun } from "@/lib/contract";
import { findTokenOwners, type TokenOwners } from "../token-owner";
import { nodeLane, type Present, presentTokens } from "./node-lane";

/** Tokens without a grant get a lane only after this time, because a refused attempt leaves some for a moment. Milliseconds. */
const UNCLAIMED_MS = 400;

export interface Stretch {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Two clients that believe to hold one lock. */
export interface Overlapping extends Stretch {
  /** Ids of the two locks. */
  readonly ids: readonly string[];
  readonly clients: readonly string[];
  readonly resource: string;
}

export type Lanes = ReturnType<typeof lanesOf>;

/** Groups a record into lanes. @param owners pass those of the whole run to identify requests still in progress */
export function lanesOf({ events, claims, overlaps, tookMs }: LabRun, owners: TokenOwners = findTokenOwners(events)) {
  const spanMs = Math.max(1, tookMs);
  const granted = events.filter((event) => event.kind === "granted");
  const grants = new Map(granted.map((event) => [event.id, event]));
  const won = new Set(granted.map(({ holder }) => holder));
  const clients = unique(events.flatMap((event) => (event.kind === "client" ? [event.client] : [])));
  const names = unique(events.flatMap((event) => (event.kind === "node" ? [event.node] : [])));
  const nodes = names.sort().map((name) => nodeLane(name, events, spanMs));
  // In a contest, locks are held so briefly that the nodes are only read by chance while they exist.
  const tokens = granted.some(({ contest }) => contest !== undefined) ? [] : presentTokens(nodes);
  const presenceOf = (holder: string) => tokens.find((token) => token.holder === holder)?.presence ?? [];
  return {
    spanMs,
    clients: clients.sort().map((name) => ({
      name,
      /** The locks it believes to hold, and the nodes that have their tokens. */
      beliefs: claims
        .filter(({ client, fromMs }) => client === name && fromMs < spanMs)
        .map((claim) => {
          const { holder = "", votes = [] } = grants.get(claim.id) ?? {};
          const untilMs = Math.min(claim.untilMs, spanMs);
          return { ...claim, untilMs, holder, known: votes.length, presence: presenceOf(holder) };
        }),
      refusals: events.filter((event) => event.kind === "refused").filter(({ client }) => client === name),
    })),
    /** Tokens on nodes that no client was granted. They still block other clients. */
    unclaimed: tokens.filter(({ holder, presence }) => !won.has(holder) && lastsMs(presence) >= UNCLAIMED_MS),
    nodes,
    overlaps: overlappingsOf({ claims, overlaps, tookMs }),
    /** Names of all locks. Each has its own row within a lane. */
    resources: unique(events.flatMap(resourcesOf)),
    owners,
  };
}

function lastsMs(presence: Present["presence"]): number {
  return (presence.at(-1)?.untilMs ?? 0) - (presence[0]?.fromMs ?? 0);
}

/** Overlaps that have begun by the end of the record. */
export function overlappingsOf({
  claims,
  overlaps,
  tookMs,
}: Pick<LabRun, "claims" | "overlaps" | "tookMs">): readonly Overlapping[] {
  const spanMs = Math.max(1, tookMs);
  const claimOf = new Map(claims.map((claim) => [claim.id, claim]));
  return overlaps.flatMap(({ first, second }) => {
    const pair = [claimOf.get(first), claimOf.get(second)].filter((claim) => claim !== undefined);
    const fromMs = Math.max(...pair.map((claim) => claim.fromMs));
    if (pair.length < 2 || fromMs >= spanMs) return [];
    return [
      {
        fromMs,
        untilMs: Math.min(spanMs, ...pair.map(({ untilMs }) => untilMs)),
        ids: pair.map(({ id }) => id),
        clients: pair.map(({ client }) => client),
        resource: pair[0]?.resource ?? "",
      },
    ];
  });
}

function resourcesOf(event: LabEvent): readonly string[] {
  if (event.kind === "node") return event.keys.map(({ resource }) => resource);
  return "resource" in event ? [event.resource] : [];
}

function unique(names: readonly string[]): string[] {
  return [...new Set(names)];
}
