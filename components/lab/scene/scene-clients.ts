import type { LabEvent, LabRun } from "@/lib/contract";
import { type Exchange, exchangeOf } from "./exchange";
import { linksAt, type SceneLink } from "./scene-links";
import type { SceneNode } from "./scene-nodes";

/** A lock that a client believes to hold, and what the nodes have. */
export interface SceneBelief {
  readonly resource: string;
  readonly untilMs: number;
  /** Share of its time that is left, from 1 to 0. A paused client does not notice that it is 0. */
  readonly left: number;
  /** Number of masters that the client knows. */
  readonly known: number;
  /** Number of these masters that have its token. */
  readonly heldOn: number;
}

export interface SceneClient {
  readonly name: string;
  readonly text: string;
  readonly process: "up" | "paused" | "killed";
  /** A paused client keeps those it had when it was paused. A killed one has none. */
  readonly beliefs: readonly SceneBelief[];
  /** Its latest exchange with the nodes, while it is visible. */
  readonly exchange: Exchange | null;
  /** Its links that have a fault. */
  readonly links: readonly SceneLink[];
}

/** The clients that have started, by name. The events are those of the whole run. */
export function clientsAt(
  { events, claims }: Pick<LabRun, "events" | "claims">,
  nodes: readonly SceneNode[],
  atMs: number,
): readonly SceneClient[] {
  const past = events.filter((event) => event.atMs <= atMs);
  const links = linksAt(past);
  return past
    .filter((event) => event.kind === "client")
    .map(({ client: name, text }): SceneClient => {
      const { process, sinceMs } = processOf(name, past);
      const knownMs = process === "paused" ? sinceMs : atMs;
      return {
        ...{ name, text, process },
        beliefs: (process === "killed" ? [] : claims)
          .filter(({ client, fromMs, untilMs }) => client === name && fromMs <= knownMs && knownMs < untilMs)
          .map(({ id, resource }) => beliefOf({ id, resource, atMs }, past, nodes)),
        exchange: exchangeOf(name, events, atMs),
        links: links.filter(({ client }) => client === name).toSorted((a, b) => a.node.localeCompare(b.node)),
      };
    })
    .toSorted((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
}

/** State of its process, from the last fault. */
function processOf(client: string, past: readonly LabEvent[]): Pick<SceneClient, "process"> & { sinceMs: number } {
  const last = past.findLast((event) => event.kind === "fault" && event.target === `client ${client}`);
  if (last?.kind !== "fault") return { process: "up", sinceMs: 0 };
  const process = last.act === "kill" ? "killed" : last.act === "pause" ? "paused" : "up";
  return { process, sinceMs: last.atMs };
}

function beliefOf(
  { id, resource, atMs }: { readonly id: string; readonly resource: string; readonly atMs: number },
  past: readonly LabEvent[],
  nodes: readonly SceneNode[],
): SceneBelief {
  const granted = past.find((event) => event.kind === "granted" && event.id === id);
  // The latest grant or extension at this time.
  const latest = past.findLast((event) => "untilMs" in event && "id" in event && event.id === id);
  const { holder = "", votes = [] } = granted?.kind === "granted" ? granted : {};
  const untilMs = latest !== undefined && "untilMs" in latest ? latest.untilMs : atMs;
  const fromMs = latest?.atMs ?? atMs;
  return {
    resource,
    untilMs,
    left: Math.max(0, Math.min(1, (untilMs - atMs) / Math.max(1, untilMs - fromMs))),
    known: votes.length,
    heldOn: nodes.filter(
      ({ name, keys }) =>
        votes.some(({ node }) => node === name) &&
        keys.some((key) => key.resource === resource && key.holder === holder),
    ).length,
  };
}
