import { CircleCheck, CircleX, TriangleAlert } from "lucide-react";
import { type ReactNode, useEffect, useRef, useState } from "react";
import { type Connection, type ConnectionTest, capitalize, connectionIdSchema, readableKey } from "@/lib/contract";
import {
  belowProxy,
  type ConnectionForm,
  removeConnection,
  submitConnection,
  useConnections,
  withCluster,
} from "@/lib/web";
import { Button } from "../ui/button";
import { CopyButton } from "../ui/copy-button";
import { CloseButton, Dialog, DialogActions } from "../ui/dialog";
import { openOverlay } from "../ui/overlay";
import { Loaded, Problem } from "../ui/states";
import { useAct } from "../ui/use-act";
import { ConnectionFields } from "./connection-fields";
import { PinCertificates } from "./pin-certificates";

const LEVELS = {
  ok: { icon: CircleCheck, color: "text-ok", word: "OK" },
  warning: { icon: TriangleAlert, color: "text-risk", word: "Warning" },
  error: { icon: CircleX, color: "text-bad", word: "Error" },
} as const;

/** @param id of the connection to edit; without it, a new one */
export function openConnectionDialog(id?: string): void {
  openOverlay(<ConnectionDialog id={id} />);
}

function ConnectionDialog({ id }: { readonly id: string | undefined }): ReactNode {
  const state = useConnections();
  return (
    <Dialog
      title={id === undefined ? "Connect your Redis" : `Edit ${id}`}
      description="Use the servers and database in which your applications lock. The test touches none of your keys."
    >
      {id === undefined ? (
        <Form saved={undefined} taken={state.data?.connections.map((each) => each.id) ?? []} />
      ) : (
        <Loaded state={state} what="connection" className="">
          {({ connections }) => <Form saved={connections.find((each) => each.id === id)} taken={[]} />}
        </Loaded>
      )}
    </Dialog>
  );
}

type FormProps = { readonly saved: Connection | undefined; readonly taken: readonly string[] };

function findFreeName(taken: readonly string[]): string {
  let name = "my-redis";
  for (let number = 2; taken.includes(name); number += 1) name = `my-redis-${number}`;
  return name;
}

function Form({ saved, taken }: FormProps): ReactNode {
  const { id = findFreeName(taken), nodes = "", keyPatterns, readOnly, identifyHolders, tlsCa, tlsCert } = saved ?? {};
  const [edited, setForm] = useState<Omit<ConnectionForm, "id"> & Partial<ConnectionForm>>({
    nodes,
    keyPatterns,
    readOnly,
    identifyHolders,
    showValues: saved?.showValues === true,
    tlsCa,
    tlsCert,
  });
  // The other connections may load after the form has opened.
  const form: ConnectionForm = { id, ...edited };
  const [test, setTest] = useState<ConnectionTest | null>(null);
  const { isBusy, problem, act } = useAct();
  const result = useRef<HTMLDivElement>(null);
  useEffect(() => {
    // The password field takes the focus instead.
    if (test?.loginRefused) return;
    if (test ?? problem) result.current?.scrollIntoView({ block: "start" });
  }, [test, problem]);
  const nameError = taken.includes(form.id)
    ? "another connection has this name"
    : (connectionIdSchema.safeParse(form.id).error?.issues[0]?.message ?? null);
  const isDegraded = test?.outcome === "minority_unreachable" || test?.outcome === "quorum_unreachable";
  const releases = test?.releases ?? [];
  const submit = (dryRun: boolean, pins = form.pins): void =>
    act(async () => {
      setTest(null);
      const answer = await submitConnection({
        ...form,
        // The field starts empty, so empty means unchanged. An empty string would remove the saved key.
        tlsKey: form.tlsCert ? form.tlsKey || undefined : form.tlsKey,
        pins,
        dryRun,
        allowUnreachable: isDegraded,
        mayRelease: releases,
      });
      setTest(answer);
      // A page load, not a change of page: see `clusterOfPage`.
      if (answer.isSaved) window.location.assign(belowProxy(withCluster("/", form.id)));
    });
  const blocked = isBusy ? "in progress" : nameError && `name: ${nameError}`;
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        if (blocked === null) submit(false);
      }}
    >
      <ConnectionFields
        form={form}
        saved={saved}
        isLoginRefused={test?.loginRefused === true}
        nameError={nameError && `${capitalize(nameError)}.`}
        onChange={(change) => {
          // A pin would override a fingerprint in the address, and outlast the CA that is meant to replace it.
          const pins = "nodes" in change || "tlsCa" in change ? undefined : form.pins;
          setForm({ ...form, ...change, pins });
          setTest(null);
        }}
      />
      {saved && <Settings lines={saved.settings} />}
      <div ref={result} tabIndex={-1} className="mt-3 scroll-mt-32 outline-none">
        <div role="status">{isBusy ? <p className="text-mute">Testing…</p> : test && <Findings test={test} />}</div>
        <PinCertificates
          certificates={test?.certificates ?? []}
          pins={form.pins ?? []}
          hasSavedSecret={Boolean(saved?.hasPassword || saved?.tlsCert)}
          disabledReason={blocked}
          onPin={(pins) => {
            // The button that has the focus is about to go.
            result.current?.focus();
            setForm({ ...form, pins });
            submit(true, pins);
          }}
        />
        <Releases action="Saving" resources={releases} />
        <Problem text={problem} />
      </div>
      <DialogActions>
        {saved && (
          <Button look="danger" className="mr-auto" onClick={() => openOverlay(<RemoveDialog id={id} />)}>
            Remove…
          </Button>
        )}
        <Button
          disabledReason={blocked}
          onClick={({ currentTarget }) => currentTarget.form?.reportValidity() && submit(true)}
        >
          Test
        </Button>
        <Button type="submit" look="primary" disabledReason={blocked}>
          {releases.length > 0 ? "Release and save" : saved ? "Save" : "Connect"}
          {isDegraded && " anyway"}
        </Button>
      </DialogActions>
    </form>
  );
}

function Findings({ test }: { readonly test: ConnectionTest }): ReactNode {
  return (
    <ul className="grid gap-1.5 rounded-lg border border-line px-3 py-2.5">
      {test.findings.map(({ level, text }) => {
        const { icon: Icon, color, word } = LEVELS[level];
        return (
          <li key={text} className="flex items-start gap-2">
            <Icon role="img" aria-label={word} className={`mt-0.5 size-4 shrink-0 ${color}`} />
            <span className="wrap-anywhere min-w-0">{text}</span>
          </li>
        );
      })}
    </ul>
  );
}

function Releases({
  action,
  resources,
}: {
  readonly action: string;
  readonly resources: readonly string[];
}): ReactNode {
  if (resources.length === 0) return null;
  return (
    <div role="alert" className="mt-2 rounded-lg bg-risk-soft px-3 py-2.5">
      {action} releases the locks that this console keeps alive. Where a server does not respond, they expire with their
      TTL instead:
      <p className="wrap-anywhere font-mono">{resources.map((resource) => readableKey(resource)).join(", ")}</p>
    </div>
  );
}

function Settings({ lines }: { readonly lines: readonly string[] }): ReactNode {
  const text = lines.join("\n");
  return (
    <section className="mt-3 grid gap-1">
      <h3 className="font-semibold">Saved settings, for a deployment</h3>
      <div className="flex items-start gap-2 rounded-lg bg-track px-3 py-2 text-[13px]">
        <code className="min-w-0 flex-1 whitespace-pre-wrap break-all">{text}</code>
        <CopyButton text={text} what="settings" />
      </div>
      <p className="text-[13px] text-mute">
        Fill in any paths, and passwords in percent-encoding. Rules and history stay with this connection.
      </p>
    </section>
  );
}

function RemoveDialog({ id }: { readonly id: string }): ReactNode {
  const { isBusy, problem, act } = useAct();
  const keptAlive = useConnections().data?.connections.find((each) => each.id === id)?.keptAlive ?? [];
  const remove = async (): Promise<void> => {
    await removeConnection(id);
    window.location.assign(belowProxy("/"));
  };
  return (
    <Dialog
      title={`Remove ${id}?`}
      description="Its monitoring stops, its alerts resolve, and its password is deleted. Its rules and history return if you connect under the same name."
    >
      <Releases action="Removing" resources={keptAlive} />
      <Problem text={problem} />
      <DialogActions>
        <CloseButton>Cancel</CloseButton>
        <Button look="danger" disabledReason={isBusy ? "in progress" : null} onClick={() => act(remove)}>
          Remove
        </Button>
      </DialogActions>
    </Dialog>
  );
}
