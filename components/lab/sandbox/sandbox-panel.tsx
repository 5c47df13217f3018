import { memo, useState } from "react";
import { type LabCommandBody, type LabRun, labClientName } from "@/lib/contract";
import { commandLabRun } from "@/lib/web";
import { Button } from "../../ui/button";
import { Problem } from "../../ui/states";
import { useAct } from "../../ui/use-act";
import { sceneOf } from "../scene/scene";
import { type Act, clientActs, LOCK_ACTS, linkActs, nodeActs, RUN_ACTS } from "./sandbox-acts";

type Props = {
  readonly run: LabRun;
  /** Why the commands are disabled; null if they are not. */
  readonly blocked: string | null;
};

/**
 * Sends commands to the processes of a sandbox run. Memoised, because the playhead moves ten times a second; it renders again when the
 * record grows.
 */
export const SandboxPanel = memo(function SandboxPanel({ run, blocked }: Props) {
  const { isBusy, problem, act } = useAct();
  const [said, setSaid] = useState<string | null>(null);
  const { nodes, clients } = sceneOf(run, run.tookMs);
  const living = clients.filter(({ process }) => process !== "killed");
  const reason = blocked ?? (isBusy ? "in progress" : null);
  const send = (body: LabCommandBody) => act(async () => setSaid(await commandLabRun(run.id, body)));
  const nodeNames = nodes.map(({ name }) => name);
  const missing = run.events.find((event) => event.kind === "left_out");
  return (
    <section aria-label="Commands" className="grid gap-3 rounded-lg border border-line p-3">
      <Row title="run" acts={RUN_ACTS} reason={reason} onSend={send} />
      <div className="grid gap-x-6 gap-y-3 lg:grid-cols-2 xl:grid-cols-[minmax(0,1fr)_44rem]">
        <div className="grid content-start gap-2">
          {nodes.map((node) => (
            <Row
              key={node.name}
              title={`node ${node.name}`}
              acts={nodeActs(node, missing === undefined)}
              reason={reason}
              onSend={send}
            />
          ))}
          <Row title="lock" acts={LOCK_ACTS} reason={reason} onSend={send} />
        </div>
        <div className="grid content-start gap-2">
          {living.map((client) => (
            <div key={client.name} className="grid gap-1.5">
              <Row title={labClientName(client.name)} acts={clientActs(client)} reason={reason} onSend={send} />
              <Links client={client.name} nodes={nodeNames} reason={reason} onSend={send} />
            </div>
          ))}
        </div>
      </div>
      <p className="text-[13px] text-mute">
        Real: process signals, link faults, operator actions
        {missing === undefined
          ? ", clock skew and slow disks."
          : `. Clock skew is emulated and slow disks are unavailable, because ${missing.because}.`}
      </p>
      <p role="status" className="min-h-5">
        {said}
      </p>
      <Problem text={problem} />
    </section>
  );
});

type RowProps = {
  readonly title: string;
  readonly acts: readonly Act[];
  readonly reason: string | null;
  readonly onSend: (body: LabCommandBody) => void;
};

function Row({ title, acts, reason, onSend }: RowProps) {
  return (
    <fieldset className="flex min-w-0 items-baseline gap-1.5 max-sm:flex-col">
      <legend className="float-left w-14 shrink-0 font-semibold">{title}</legend>
      <div className="flex min-w-0 flex-wrap gap-1.5">
        {acts.map(({ label, body }) => (
          <Button key={label} size="small" disabledReason={reason} onClick={() => onSend(body)}>
            {label}
          </Button>
        ))}
      </div>
    </fieldset>
  );
}

type LinksProps = Omit<RowProps, "title" | "acts"> & { readonly client: string; readonly nodes: readonly string[] };

function Links({ client, nodes, reason, onSend }: LinksProps) {
  const [node, setNode] = useState(nodes[0] ?? "");
  return (
    <div className="flex flex-wrap items-center gap-1.5 sm:pl-15.5">
      <label className="text-[13px] text-mute">
        Link to node{" "}
        <select value={node} onChange={(event) => setNode(event.target.value)} className="min-h-7">
          {nodes.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
      {linkActs(client, node).map(({ label, body }) => (
        <Button key={label} size="small" disabledReason={reason} onClick={() => onSend(body)}>
          {label}
        </Button>
      ))}
    </div>
  );
}
