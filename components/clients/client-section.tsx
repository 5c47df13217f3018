"use client";

import { SearchX } from "lucide-react";
import { useParams } from "next/navigation";
import type { ClientDetail } from "@/lib/contract";
import { isImpliedIntent, PURPOSES } from "@/lib/contract";
import { type Timed, useClient } from "@/lib/web";
import { ActionDialog } from "../locks/actions/action-dialog";
import { ACTIONS } from "../locks/actions/outcomes";
import { WatchedLockStatus } from "../locks/lock-status";
import { RequestReleaseDialog } from "../locks/request-release";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { BackLink } from "../ui/back-link";
import { Badge } from "../ui/badge";
import { Button } from "../ui/button";
import { ClockTime } from "../ui/clock-time";
import { openOverlay } from "../ui/overlay";
import { Paged } from "../ui/paged";
import { Panel, PanelLink } from "../ui/panel";
import { EmptyState, Loaded, Problem } from "../ui/states";
import { TimeSince } from "../ui/time-left";
import { Hint, Unknown } from "../ui/tooltip";
import { IdentityNote, LockLink } from "./client-identity";
import { countUnreleased } from "./client-list";
import { BlockedClients, NodeCounts, STATUS_LOOKS, StatusBadge, StatusSince } from "./client-status";

type Props = { readonly client: Timed<ClientDetail> };

const ROW = "flex min-h-11 flex-wrap items-center gap-x-3 gap-y-1 border-line border-t py-2";

/** The page of one client. */
export function ClientSection() {
  const state = useClient(useParams<{ id: string }>().id);
  return (
    <div className="grid gap-4">
      <div>
        <BackLink href="/clients">All clients</BackLink>
        <div className="mt-1 flex min-h-9 flex-wrap items-start justify-between gap-x-6 gap-y-3">
          <h1 className="wrap-anywhere min-w-0 font-semibold text-[20px]">{state.data?.name ?? "Client"}</h1>
          {state.kind === "ready" && <BulkActions client={state.data} />}
        </div>
      </div>
      {state.kind === "ready" && state.staleBecause !== null && <Problem text={`Stale data: ${state.staleBecause}`} />}
      {state.kind === "failed" && state.error.code === "not_found" ? (
        <div className="rounded-xl border border-line bg-panel">
          <EmptyState icon={<SearchX />} title="Client not found">
            {state.error.message}
          </EmptyState>
        </div>
      ) : (
        <Loaded state={state} what="client">
          {(client) => (
            <>
              <Summary client={client} />
              {client.holds > 0 && <HeldLocks client={client} />}
              {client.waits > 0 && <AwaitedLocks client={client} />}
            </>
          )}
        </Loaded>
      )}
    </div>
  );
}

function BulkActions({ client: { held, holds } }: Props) {
  const blocked = useBlockedReason();
  const items = held.map(({ id, resource, fingerprint }) => ({ id, resource, fingerprint }));
  const count = held.length.toLocaleString("en-US");
  const scope = holds === 1 ? "1 lock" : `${held.length < holds ? "first" : "all"} ${count} locks`;
  return (
    <div className="flex flex-wrap gap-2">
      {held.length > 0 &&
        (["revoke", "force-expire"] as const).map((verb) => (
          <Button
            key={verb}
            look={verb === "force-expire" ? "danger" : "plain"}
            disabledReason={blocked}
            onClick={() => openOverlay(<ActionDialog verb={verb} items={items} />)}
          >
            {ACTIONS[verb].label} {scope}…
          </Button>
        ))}
    </div>
  );
}

function Summary({ client }: Props) {
  const meaning = client.statusReason ?? STATUS_LOOKS[client.status].meaning;
  const areWaitsKnown = client.status === "responsive" || client.waits > 0;
  const facts = {
    Host: client.host,
    PID: client.pid,
    Held: client.holds.toLocaleString("en-US"),
    "Waits for": areWaitsKnown ? (
      client.waits.toLocaleString("en-US")
    ) : (
      <Unknown reason="No response from the client" />
    ),
    Nodes: <NodeCounts clients={[client]} />,
    Started: <ClockTime at={client.startedAt} />,
    "Protocol version": client.version,
    "Client ID": <code>{client.id}</code>,
  };
  return (
    <section aria-label="Status" className="grid gap-2 rounded-xl border border-line bg-panel px-4 py-3.5">
      <p className="flex flex-wrap items-center gap-2">
        <StatusBadge status={client.status} holds={countUnreleased(client)} /> <StatusSince at={client.statusSince} />
        <BlockedClients names={client.blocks} />
        {client.status === "responsive" ? <Hint label="About this status" text={meaning} /> : <span>{meaning}</span>}
      </p>
      {client.notes.map((note) => (
        <IdentityNote key={note} text={note} />
      ))}
      <dl className="mt-1 grid grid-cols-2 gap-3 border-line border-t pt-3 md:grid-cols-4 xl:grid-cols-9">
        {Object.entries(facts).map(([name, value]) => (
          <div key={name} className="first:col-span-2">
            <dt className="text-[13px] text-mute">{name}</dt>
            <dd className="wrap-anywhere">{value}</dd>
          </div>
        ))}
      </dl>
    </section>
  );
}

function HeldLocks({ client }: Props) {
  const blocked = useBlockedReason();
  const search = encodeURIComponent(`process:${client.id}`);
  return (
    <Panel
      title={`Held locks (${client.holds.toLocaleString("en-US")})`}
      aside={<PanelLink href={`/locks?q=${search}`}>Show in Locks</PanelLink>}
    >
      <Paged items={client.held} what="held locks">
        {(page) => (
          <ul>
            {page.map((lock) => (
              <li key={`${lock.id} ${lock.fingerprint}`} className={ROW}>
                <LockLink lock={lock} />
                <WatchedLockStatus id={lock.id} />
                {lock.label !== null && <bdi className="wrap-anywhere">{lock.label}</bdi>}
                {lock.intent !== null && !isImpliedIntent(lock.intent, client) && (
                  <Badge isSmall>{PURPOSES[lock.intent].label}</Badge>
                )}
                {lock.releaseRequestedAt !== null && (
                  <Badge tone="risk" isSmall>
                    release requested
                  </Badge>
                )}
                {lock.acquiredAt !== null && (
                  <span className="text-[13px] text-mute sm:ml-auto">
                    held for <TimeSince ageMs={Math.max(0, client.readAt - lock.acquiredAt)} takenAt={client.takenAt} />
                  </span>
                )}
                {lock.canRequestRelease && (
                  <Button
                    size="small"
                    disabledReason={blocked}
                    onClick={() => openOverlay(<RequestReleaseDialog {...lock} client={client} />)}
                  >
                    Request release…
                  </Button>
                )}
              </li>
            ))}
          </ul>
        )}
      </Paged>
    </Panel>
  );
}

function AwaitedLocks({ client: { awaited, waits, status, takenAt } }: Props) {
  return (
    <Panel title={`Waiting for (${waits.toLocaleString("en-US")})`}>
      {status !== "responsive" && <p className="pb-1 text-mute">May be incomplete: no response from the client</p>}
      <Paged items={awaited} what="awaited locks">
        {(page) => (
          <ul>
            {page.map((lock, index) => (
              // biome-ignore lint/suspicious/noArrayIndexKey: several calls can wait for one lock, and calls have no ID
              <li key={`${lock.id} ${index}`} className={ROW}>
                <LockLink lock={lock} />
                <WatchedLockStatus id={lock.id} />
                {lock.label !== null && <bdi className="wrap-anywhere">{lock.label}</bdi>}
                <span className="text-[13px] text-mute sm:ml-auto">
                  waiting for <TimeSince ageMs={lock.waitingMs} takenAt={takenAt} />
                </span>
              </li>
            ))}
          </ul>
        )}
      </Paged>
    </Panel>
  );
}
