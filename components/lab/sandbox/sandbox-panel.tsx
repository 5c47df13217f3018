import { memo, type ReactNode, useState } from "react";
import { type LabCommandBody, type LabRun, labClientName } from "@/lib/contract";
import { commandLabRun } from "@/lib/web";
import { Button } from "../../ui/button";
import { Options } from "../../ui/field";
import { Problem } from "../../ui/states";
import { useAct } from "../../ui/use-act";
import { LabScene } from "../scene/lab-scene";
import { sceneOf } from "../scene/scene";
import { type Act, clientActs, linkActs, nodeActs, RUN_ACTS } from "./sandbox-acts";

type Props = {
  readonly run: LabRun;
  /** Why the commands are disabled; null if they are not. */
  readonly blocked: string | null;
};

/** The diagram of a running sandbox, and the commands for the node or client that is chosen in it. */
export function SandboxPanel({ run, blocked, atMs }: Props & { readonly atMs: number }): ReactNode {
  const [chosen, setChosen] = useState("a");
  return (
    <>
      <LabScene run={run} atMs={atMs} choice={{ id: chosen, onChoose: setChosen }} />
      <Commands run={run} blocked={blocked} chosen={chosen} />
    </>
  );
}

/** Memoised, because the playhead moves ten times a second; it renders again when the record grows. */
const Commands = memo(function Commands({ run, blocked, chosen }: Props & { readonly chosen: string }) {
  const { isBusy, problem, act } = useAct();
  const [said, setSaid] = useState("Select a node or client in the diagram.");
  const [linked, setLinked] = useState("a");
  const { nodes, clients } = sceneOf(run, run.tookMs);
  const node = nodes.find(({ name }) => name === chosen);
  const client = clients.find(({ name }) => name === chosen);
  const missing = run.events.find((event) => event.kind === "left_out");
  const reason = blocked ?? (isBusy ? "in progress" : null);
  const send = (body: LabCommandBody) => act(async () => setSaid(await commandLabRun(run.id, body)));
  const toButton = ({ label, body }: Act): ReactNode => (
    <Button key={label} size="small" disabledReason={reason} onClick={() => send(body)}>
      {label}
    </Button>
  );
  return (
    <section aria-label="Commands" className="grid gap-2 rounded-lg border border-line p-3">
      {node && <Row title={`Node ${node.name}`}>{nodeActs(node, missing === undefined).map(toButton)}</Row>}
      {client && (
        <Row title={labClientName(client.name)}>
          {clientActs(client).map(toButton)}
          {client.process === "killed" ? (
            "Killed"
          ) : (
            <div className="flex flex-wrap items-center gap-1.5">
              <label className="text-[13px] text-mute">
                Link to node{" "}
                <select value={linked} onChange={({ target }) => setLinked(target.value)} className="min-h-7">
                  <Options of={nodes.map(({ name }) => [name, name])} />
                </select>
              </label>
              {linkActs(client.name, linked).map(toButton)}
            </div>
          )}
        </Row>
      )}
      <Row title="Run">{RUN_ACTS.map(toButton)}</Row>
      <p role="status">{said}</p>
      {missing && (
        <p className="text-[13px] text-mute">
          Clock skew is emulated and slow disks are unavailable, because {missing.because}.
        </p>
      )}
      <Problem text={problem} />
    </section>
  );
});

function Row({ title, children }: { readonly title: string; readonly children: ReactNode }): ReactNode {
  return (
    <fieldset className="flex min-w-0 items-baseline gap-1.5 max-sm:flex-col">
      <legend className="float-left min-w-14 shrink-0 font-semibold">{title}</legend>
      <div className="flex min-w-0 flex-wrap gap-1.5">{children}</div>
    </fieldset>
  );
}
