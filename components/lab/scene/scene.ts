import type { LabRun } from "@/lib/contract";
import { clientsAt, type SceneClient } from "./scene-clients";
import { nodesAt, type SceneNode } from "./scene-nodes";

/** Limit for the cards. The timeline shows all clients. */
const CLIENTS_MAX = 8;

export interface Scene {
  readonly nodes: readonly SceneNode[];
  readonly clients: readonly SceneClient[];
  /** Clients without a card. */
  readonly more: number;
}

/** @param run the whole run, because the event of a request comes with its outcome */
export function sceneOf(run: Pick<LabRun, "events" | "claims">, atMs: number): Scene {
  const nodes = nodesAt(
    run.events.filter((event) => event.atMs <= atMs),
    atMs,
  );
  const entered = clientsAt(run, nodes, atMs);
  // Killed clients are left out first.
  const left = entered
    .filter(({ process }) => process === "killed")
    .slice(0, Math.max(0, entered.length - CLIENTS_MAX));
  const clients = entered.filter((client) => !left.includes(client)).slice(0, CLIENTS_MAX);
  return { nodes, clients, more: entered.length - clients.length };
}
