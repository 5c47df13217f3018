import type { ReactNode } from "react";
import { describeHolder, type LockDetail, noteFormerHolder, PURPOSES } from "@/lib/contract";
import type { Timed } from "@/lib/web";
import { ClientIdentity, IdentityNote } from "../../clients/client-identity";
import { STATUS_LOOKS, StatusBadge, StatusSince } from "../../clients/client-status";
import { ClockTime } from "../../ui/clock-time";
import { CopyButton } from "../../ui/copy-button";
import { Link } from "../../ui/link";
import { Duration, TimeLeft, TimeSince } from "../../ui/time-left";
import { ConnectionAddress, ConnectionStatus } from "../holder-connection";
import { ClientName, getHolderLabel } from "../lock-cells";
import { useTraceAction } from "../trace/lock-trace";
import { ValiditySentence } from "../validity-note";
import { Facts } from "./facts";
import { LockWaiters } from "./lock-waiters";
import { UnknownHolder } from "./unknown-holder";

type Props = { readonly lock: Timed<LockDetail> };

/** How long the holder of a lost, force-expired or revoked lock may consider it valid. Renders nothing for other locks. */
export function OldHolderWarning({ lock }: Props): ReactNode {
  const { oldHolderMayActForMs, takenAt } = lock;
  const note = noteFormerHolder(lock);
  // A revoke's marker tells its time even where the hold was not recorded.
  if (oldHolderMayActForMs === undefined)
    return (
      note && (
        <p className="font-semibold text-risk">
          <ValiditySentence note={note} takenAt={takenAt} />
        </p>
      )
    );
  return (
    <p className="font-semibold text-risk">
      The old holder may consider the lock valid{" "}
      <TimeLeft before="for up to " remainingMs={oldHolderMayActForMs} takenAt={takenAt} never="with no known end" />.
    </p>
  );
}

/** The holder and what it reports about this lock, or why that is unknown. */
export function LockHolder({ lock }: Props): ReactNode {
  const { holder, holding, identityNote, readAt, takenAt, verdict, revoked, ownedByConsole, sharers = [] } = lock;
  const client = holder?.client ?? null;
  const owned = revoked || verdict === "free" || verdict === "leftover" ? null : ownedByConsole;
  const connection = holder?.connection ?? null;
  const identity = client && <ClientIdentity client={client} />;
  const name = getHolderLabel(lock);
  const traced = lock.trace?.clients?.filter(({ role }) => role === "holder").slice(0, 3) ?? [];
  const nobody = revoked
    ? "Revoked"
    : verdict === "free"
      ? "None on the nodes"
      : verdict === "leftover" || verdict === "split"
        ? "None: no token has a quorum"
        : null;
  const trace = useTraceAction(lock);
  // The first sentence about a healthy lock has its age and purpose.
  const isTroubled = lock.status !== "held" || lock.severity !== null;
  const since = holding?.acquiredAt ?? lock.firstSeenAt;
  const isLowerBound = holding?.acquiredAt == null && lock.isAgeLowerBound === true;
  const formatTime = (at: number | null | undefined): ReactNode =>
    at != null && (
      <>
        <ClockTime at={at} /> (<TimeSince ageMs={Math.max(0, readAt - at)} takenAt={takenAt} /> ago)
      </>
    );
  return (
    <>
      <Facts
        facts={{
          Holder:
            nobody ??
            (owned
              ? "This console"
              : (identity ?? (
                  <>
                    {name !== null && <p>{name}</p>}
                    {connection ? <ConnectionAddress connection={connection} /> : name === null && "not identified"}
                    <UnknownHolder key={lock.id} lock={lock} />
                  </>
                ))),
          Connection: nobody === null && connection && <ConnectionStatus connection={connection} />,
          Process: client !== null && (
            <span title={STATUS_LOOKS[client.status].meaning} className="flex flex-wrap items-center gap-x-2">
              <StatusBadge status={client.status} holds={lock.severity === null ? 0 : undefined} />{" "}
              <StatusSince at={client.statusSince} />
            </span>
          ),
          Waiting: (verdict !== "free" || Boolean(lock.waiters.count)) && (
            <>
              <LockWaiters waiters={lock.waiters} refusals={lock.refusals} takenAt={takenAt} />{" "}
              {lock.waiters.count === null && trace.disabledReason === null && (
                <button
                  type="button"
                  onClick={trace.open}
                  className="min-h-6 font-semibold text-[13px] text-accent hover:underline"
                >
                  Find waiters…
                </button>
              )}
            </>
          ),
          "Former holder": lock.formerHolder && describeHolder(lock.formerHolder),
          "Acquired by": nobody && lock.formerHolder?.fingerprint !== holder?.fingerprint && (identity ?? name),
          Label: holding?.label,
          Note: ownedByConsole?.note,
          Held: verdict !== "free" && since !== null && (
            <>
              {isTroubled && (
                <TimeSince ageMs={Math.max(0, readAt - since)} takenAt={takenAt} isLowerBound={isLowerBound} />
              )}{" "}
              <span className={isTroubled ? "text-mute" : undefined}>
                {isLowerBound ? "first seen" : "since"} <ClockTime at={since} />
              </span>
              {lock.usualHoldMs && (
                <span className="text-mute">
                  , normally <Duration ms={lock.usualHoldMs.p50} />
                </span>
              )}
              {!isTroubled && !lock.hasBaseline && PURPOSES[lock.purpose].age !== null && (
                <p className="text-[13px] text-mute">Typical hold not known yet: a long hold may go unnoticed.</p>
              )}
            </>
          ),
          "Last renewed": formatTime(lock.lastRenewedAt),
          Purpose: lock.purpose !== "mutex" && isTroubled && (
            <span title={PURPOSES[lock.purpose].meaning}>{PURPOSES[lock.purpose].label}</span>
          ),
          Holders: sharers.length > 0 && (
            <ul aria-label="Holders, oldest first">
              {sharers.map(({ fingerprint, label, firstSeenAt }) => (
                <li key={fingerprint}>
                  {label ?? <code>{fingerprint}</code>}, first seen {formatTime(firstSeenAt)}
                </li>
              ))}
            </ul>
          ),
          "Release requested": formatTime(holding?.releaseRequestedAt),
          "Auto-extend": owned?.extensionFailing ? (
            <span className="text-risk">failing</span>
          ) : (
            owned?.keepAlive && (
              <TimeLeft
                before="for up to "
                remainingMs={owned.keepAliveEndsInMs ?? null}
                takenAt={takenAt}
                never="until released"
              />
            )
          ),
          "Holder ID": holder && (
            <>
              <code>{holder.fingerprint}</code>
              <CopyButton text={holder.fingerprint} what="holder ID" />
            </>
          ),
          "Seen in a trace": connection === null && traced.length > 0 && lock.trace && (
            <>
              <code>{traced.map(({ address, name }) => (name ? `${address} (${name})` : address)).join(", ")}</code> at{" "}
              <ClockTime at={lock.trace.at} />
            </>
          ),
          "From token": !revoked && holder?.label !== name && holder?.label,
          "Same value": holder?.isValue && (
            <Link href={`/locks?q=holder:${holder.fingerprint}`} className="text-accent underline underline-offset-4">
              All locks of this holder
            </Link>
          ),
          Library: holder && !revoked && client === null && <ClientName lock={lock} />,
        }}
      />
      {identityNote != null && <IdentityNote text={identityNote} />}
    </>
  );
}
