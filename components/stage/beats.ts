import type { LabEvent, LabRun } from "@/lib/api/contract";
import { quorumOf } from "@/lib/engine/core";
import { restsOf } from "../lab/playback/run-at";
import { nodesAt } from "../lab/scene/scene-nodes";
import type { StageNode } from "./discs";

/** One sentence of a scenario, with the nodes as they were then. */
export interface Beat {
  readonly text: string;
  readonly nodes: readonly StageNode[];
  readonly quorum: number;
}

/** The beats of a run so far: one for each sentence of its record. */
export function beatsOf({ events, tookMs, n }: Pick<LabRun, "events" | "tookMs" | "n">): readonly Beat[] {
  const clients = clientsByHolder(events);
  return restsOf({ events }).map(({ text, ...rest }) => {
    const atMs = Math.min(rest.atMs, tookMs);
    const past = events.filter((event) => event.atMs <= atMs);
    return { text, quorum: quorumOf(n), nodes: nodesAt(past, atMs).map((node) => stageNodeOf(node, clients)) };
  });
}

/** Names of the clients, by the fingerprints of their tokens. */
function clientsByHolder(events: readonly LabEvent[]): ReadonlyMap<string, string> {
  return new Map(events.flatMap((event) => (event.kind === "granted" ? [[event.holder, event.client]] : [])));
}

function stageNodeOf(
  { name, state, keys }: ReturnType<typeof nodesAt>[number],
  clients: ReadonlyMap<string, string>,
): StageNode {
  const key = keys.find(({ expiry }) => expiry === null || expiry.leftMs > 0);
  const client = key === undefined ? undefined : clients.get(key.holder);
  const word =
    state === "down" ? "stopped" : state === "paused" ? "paused" : client === undefined ? "free" : `yes to ${client}`;
  // A scenario's first and third client look the same: they never meet.
  const isSecond = client !== undefined && (client.codePointAt(0) ?? 0) % 2 === 0;
  return {
    id: name,
    state,
    word,
    vote: state !== "up" || client === undefined ? null : isSecond ? "B" : "A",
    says: null,
  };
}
