import clsx from "clsx";
import { useMemo } from "react";
import type { LabRun } from "@/lib/api/contract";
import { tokenHues } from "../../locks/token-hue";
import { ClientCard } from "./client-card";
import { NodeCard } from "./node-card";
import { sceneOf } from "./scene";
import { Wires } from "./wires";

/** Up to this many clients have cards with a minimum height. */
const ROOMY_MAX = 3;

/** Nodes on the left, clients on the right, requests and replies between them. */
export function LabScene({ run, atMs }: { readonly run: LabRun; readonly atMs: number }) {
  const { nodes, clients, more } = useMemo(() => sceneOf(run, atMs), [run, atMs]);
  const hues = useMemo(
    () => tokenHues(run.events.flatMap((event) => (event.kind === "granted" ? [event.holder] : []))),
    [run.events],
  );
  if (nodes.length === 0) return null;
  return (
    <div className="grid gap-3 md:grid-cols-[minmax(236px,5fr)_minmax(90px,4fr)_minmax(280px,9fr)] md:gap-0">
      <ul aria-label="Nodes" className="grid auto-rows-fr grid-cols-2 gap-2 md:grid-cols-1 md:gap-0">
        {nodes.map((node) => (
          <NodeCard key={node.name} node={node} hues={hues} />
        ))}
      </ul>
      <Wires nodes={nodes} clients={clients} />
      <div className="grid content-stretch gap-2">
        <ul
          aria-label="Clients"
          // The minimum height keeps the page from moving when a client acquires a lock.
          className={clsx("grid gap-2 md:auto-rows-fr md:gap-0", clients.length <= ROOMY_MAX && "*:min-h-32")}
        >
          {clients.map((client) => (
            <ClientCard key={client.name} client={client} hues={hues} />
          ))}
        </ul>
        {more > 0 && <p className="text-mute">And {more} more clients: see the lanes.</p>}
      </div>
    </div>
  );
}
