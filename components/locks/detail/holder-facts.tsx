import type { ReactNode } from "react";
import {
  describeHolder,
  findChosenPurpose,
  getHolderLabel,
  KEY_FACT_LABELS,
  type KeyFact,
  type LockDetail,
  noteFormerHolder,
  PURPOSES,
} from "@/lib/contract";
import type { Timed } from "@/lib/web";
import { ClientIdentity, IdentityNote } from "../../clients/client-identity";
import { STATUS_LOOKS, StatusBadge, StatusSince } from "../../clients/client-status";
import { ClockTime } from "../../ui/clock-time";
import { CopyButton } from "../../ui/copy-button";
import { Link } from "../../ui/link";
import { TextWithDurations, TimeLeft, TimeSince } from "../../ui/time-left";
import { ValiditySentence } from "../validity-note";
import { Facts } from "./facts";
import { LockWaiters } from "./lock-waiters";
import { UnknownHolder } from "./unknown-holder";

type Props = { readonly lock: Timed<LockDetail> };

/** Warns of a holder that may rely on the lock without having its keys. Renders nothing if there is none. */
export function OldHolderWarning({ lock }: Props): ReactNode {
  return (
    <>
      <OldHolderValidity lock={lock} />
      {lock.restartWarning !== undefined && <p className="font-semibold text-risk">{lock.restartWarning}</p>}
      {lock.unfinishedWarning !== undefined && <p className="font-semibold text-risk">{lock.unfinishedWarning}</p>}
    </>
  );
}

/** How long the holder of a lost, force-expired or revoked lock may consider it valid. */
function OldHolderValidity({ lock }: Props): ReactNode {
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
      <TimeLeft before="for up to " remainingMs={oldHolderMayActForMs} takenAt={takenAt} never="for an unknown time" />.
    </p>
  );
}

/** The six facts of a key, and what its holder reports. */
export function LockHolder({ lock }: Props): ReactNode {
  const { holding, identityNote, readAt, takenAt, verdict, revoked, ownedByConsole, sharers = [] } = lock;
  // Some locks are JSON, so the API names a holder for data too.
  const holder = lock.looksLikeData ? null : lock.holder;
  const client = holder?.client ?? null;
  const owned = revoked || verdict === "free" || verdict === "leftover" ? null : ownedByConsole;
  const identity = client && (
    <span className="flex min-w-0 flex-wrap items-baseline gap-x-3">
      <ClientIdentity client={client} />
      <span title={STATUS_LOOKS[client.status].meaning} className="flex flex-wrap items-baseline gap-x-2">
        <StatusBadge status={client.status} holds={lock.severity === null ? 0 : undefined} />{" "}
        <StatusSince at={client.statusSince} />
      </span>
    </span>
  );
  const purpose = findChosenPurpose(lock);
  const name = holder && getHolderLabel(lock);
  const hasHolder = !revoked && verdict !== "free" && verdict !== "leftover" && verdict !== "split";
  const facts = Object.fromEntries(
    KEY_FACT_LABELS.map(([key, label]) => [label, <Fact key={key} of={lock.facts?.[key]} />]),
  );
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
          ...facts,
          Holder: !lock.looksLikeData && (
            <div className="flex flex-wrap items-baseline gap-x-3 gap-y-1">
              {owned ? "This console" : (hasHolder && identity) || facts.Holder}
              <UnknownHolder lock={lock} />
            </div>
          ),
          Waiting: (
            <>
              {facts.Waiting}
              <LockWaiters waiters={lock.waiters} takenAt={takenAt} />
            </>
          ),
          "Former holder": lock.formerHolder && describeHolder(lock.formerHolder),
          "Acquired by": !hasHolder && lock.formerHolder?.fingerprint !== holder?.fingerprint && (identity ?? name),
          Label: holding?.label,
          Note: ownedByConsole?.note,
          Purpose: purpose !== null && <span title={PURPOSES[purpose].meaning}>{PURPOSES[purpose].label}</span>,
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
              <code>{holder.fingerprint}</code> <span className="text-mute">(hash of the token)</span>
              <CopyButton text={holder.fingerprint} what="holder ID" />
            </>
          ),
          "From token": !revoked && holder?.label !== name && holder?.label,
          "Same value": holder?.isValue && (
            <Link href={`/locks?q=holder:${holder.fingerprint}`} className="text-accent underline underline-offset-4">
              All locks of this holder
            </Link>
          ),
        }}
      />
      {identityNote != null && <IdentityNote text={identityNote} />}
    </>
  );
}

function Fact({ of }: { readonly of: KeyFact | undefined }): ReactNode {
  return (
    <span className={of?.isKnown ? undefined : "text-mute"}>
      <TextWithDurations>{of?.text ?? "Unknown"}</TextWithDurations>
    </span>
  );
}
