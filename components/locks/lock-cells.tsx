import clsx from "clsx";
import { memo, type ReactNode } from "react";
import {
  atLeast,
  CONNECTION_LABELS,
  describeHoldEnd,
  describeLibrary,
  describeRenewing,
  escapeInvisible,
  formatDuration,
  formatValidityNote,
  getLockPath,
  getSecondaryVerdict,
  type LockState,
  noteFormerHolder,
  noteUnextendable,
  readableKey,
  seenForMs,
} from "@/lib/contract";
import { belowProxy, type Timed } from "@/lib/web";
import { formatProcess } from "../clients/client-identity";
import { usePath } from "../ui/link";
import { ShortName } from "../ui/short-name";
import { TimeLeft, Timer } from "../ui/time-left";
import { EVIDENCE_WORDS } from "./detail/evidence-words";
import { getHost } from "./holder-connection";
import { describeWaiting, isFromTrace } from "./impact";
import { type RowTimes, useSeenFor } from "./row-times";
import { BarAt } from "./validity-bar";
import { getLockLook, isPossibleLock, RESEMBLANCES } from "./verdicts";

// The parts of a row, for the table, the cards and the Overview. They have few elements and one timer, because scrolling renders many rows.

type Props = { readonly lock: LockState };
type TimedProps = { readonly lock: Timed<LockState>; readonly times: RowTimes };

/** Link to the lock's page. `SoftLinks` handles the click. */
export const ResourceLink = memo(function ResourceLink({
  lock,
  mayWrap = false,
}: Props & { readonly mayWrap?: boolean }) {
  const path = usePath()(getLockPath(lock.id));
  return (
    <a
      href={belowProxy(path)}
      data-row-link={path}
      aria-label={readableKey(lock.resource)}
      className="block min-w-0 leading-6 underline-offset-2 hover:underline hover:**:underline"
    >
      <ShortName name={lock.resource} mayWrap={mayWrap} />
    </a>
  );
});

function listExtraEvidence(lock: LockState): LockState["evidence"] {
  return lock.evidence.filter(({ kind }) => kind !== "no_expiry" && kind !== "minority" && kind !== lock.status);
}

/** What the status leaves out. */
function listStatusDetails(lock: LockState): readonly string[] {
  return [
    isPossibleLock(lock) && lock.status !== "possible" ? "possible lock" : null,
    getSecondaryVerdict(lock),
    lock.status === "lost" && lock.formerHolder?.lostBy ? describeHoldEnd(lock.formerHolder) : null,
    lock.noExpiry && lock.status !== "no_expiry" ? "no TTL" : null,
    lock.revoked && lock.status !== "revoked" ? "revoked" : null,
    // The number of waiters beside it already tells of a stalled queue.
    ...listExtraEvidence(lock).map(({ kind }) =>
      kind === "queue_stalled" && lock.waiting?.count ? null : EVIDENCE_WORDS[kind],
    ),
  ].filter((detail) => detail !== null);
}

type DetailsProps = Props & {
  readonly className?: string;
  /** Details beyond this many characters are counted, so that none is cut in the middle. */
  readonly maxLength?: number | undefined;
};

export const StatusDetails = memo(function StatusDetails({
  lock,
  className = "",
  maxLength = Number.POSITIVE_INFINITY,
}: DetailsProps): ReactNode {
  const details = listStatusDetails(lock);
  if (details.length === 0) return null;
  const shown = details.filter((_, index) => index === 0 || details.slice(0, index + 1).join(", ").length <= maxLength);
  const rest = details.slice(shown.length);
  return (
    <span
      title={[details.join(", "), ...listExtraEvidence(lock).map(({ text }) => text)].join("\n")}
      className={`block text-[12px] text-mute leading-[15px] ${className}`}
    >
      {shown.join(", ")}
      {rest.length > 0 && (
        <>
          <span className="sr-only">, {rest.join(", ")}</span>
          <b aria-hidden className="font-semibold">
            {" "}
            +{rest.length}
          </b>
        </>
      )}
    </span>
  );
});

/** The name that an unidentified holder's token reveals; null for none. */
export function getHolderLabel(lock: LockState): string | null {
  const { holder, resemblance } = lock;
  // A random value can match a token format by chance.
  if (holder === null || (isPossibleLock(lock) && resemblance === "token")) return null;
  return holder.shortLabel === undefined ? holder.label : holder.shortLabel;
}

type HolderProps = Props & { readonly hasProcess?: boolean; readonly hasLibrary?: boolean };

/** Name of the holder if it is known, otherwise the holder ID. `hasProcess` adds a line with host and PID, the connection's status, or the library. */
export const HolderName = memo(function HolderName({ lock, hasProcess = false, hasLibrary = hasProcess }: HolderProps) {
  const { holder, resemblance } = lock;
  const label = getHolderLabel(lock);
  if (isPossibleLock(lock) && resemblance !== undefined) {
    return (
      <span title={RESEMBLANCES[resemblance].reason}>
        {label ?? (hasProcess && <span className="font-mono">{holder?.fingerprint}</span>)}{" "}
        <span className={hasProcess ? "block text-[12px] text-mute" : undefined}>
          {RESEMBLANCES[resemblance].label}
        </span>
      </span>
    );
  }
  if (holder === null) return <span className="text-mute">–</span>;
  if (holder.client != null) {
    const { name, status } = holder.client;
    const process = formatProcess(holder.client);
    const isStatusInDetails = lock.evidence.some(({ kind }) => kind === `holder_${status}`);
    return (
      <span title={`${name} on ${process}, ${status}, holder ID ${holder.fingerprint}`}>
        {name}
        {hasProcess && (
          <span className="flex gap-1 text-[12px] text-mute">
            {" "}
            {status !== "responsive" && !isStatusInDetails && `${status} · `}
            {/* Cut at the start, because the host names of pods differ only at the end. */}
            <span dir="rtl" className="truncate">
              <bdi dir="ltr">{process}</bdi>
            </span>
          </span>
        )}
      </span>
    );
  }
  if (holder.connection) {
    const { address, name, library, status, note } = holder.connection;
    const facts = [
      holder.label,
      address,
      name,
      library,
      CONNECTION_LABELS[status],
      note,
      `holder ID ${holder.fingerprint}`,
    ];
    return (
      <span title={facts.filter(Boolean).join("\n")}>
        {label ?? getHost(holder.connection) ?? <span className="font-mono">{holder.fingerprint}</span>}
        {label === null && name && ` ${escapeInvisible(name)}`}{" "}
        <span
          className={clsx(
            "text-[12px]",
            hasProcess && "block truncate",
            status === "closed" ? "text-risk" : "text-mute",
          )}
        >
          {CONNECTION_LABELS[status].toLowerCase()}
        </span>
      </span>
    );
  }
  return (
    <>
      <span
        title={`${holder.label === null ? "" : `${holder.label}, `}holder ID ${holder.fingerprint}`}
        className={label === null ? "font-mono" : undefined}
      >
        {label ?? holder.fingerprint}
      </span>{" "}
      {hasLibrary && <span className="block truncate text-[12px] text-mute">{describeLibrary(lock.layout)}</span>}
    </>
  );
});

/** Validity left or, for a lock without a holder, the time until it is available. `hasLabel` replaces the bar with a label. */
export function HeldFor({ lock, times, hasLabel = false }: TimedProps & { readonly hasLabel?: boolean }) {
  const { verdict, heldForAtLeastMs, freeFromMs, fullMs } = lock;
  const unextendable = noteUnextendable(lock);
  const note = unextendable ?? (heldForAtLeastMs === 0 ? noteFormerHolder(lock) : null);
  if (note !== null)
    return (
      <span title={formatValidityNote(note)} className="block leading-[15px]">
        {hasLabel && <span className="block text-[12px] text-mute">Validity left </span>}
        <TimeLeft remainingMs={note.remainingMs} takenAt={lock.takenAt} over="elapsed" />{" "}
        <span className="block whitespace-normal text-[11px] text-risk leading-3">
          {unextendable ? "cannot be extended" : "old holder may rely on it"}
        </span>
      </span>
    );
  // Beside an issue, a countdown reads as the time until the issue ends.
  const renewing = lock.severity === null ? null : describeRenewing(lock);
  if (renewing !== null) return <span className="block whitespace-normal text-[12px] leading-[15px]">{renewing}</span>;
  switch (verdict) {
    case "held":
    case "at_risk":
      return (
        <>
          {hasLabel && <span className="block text-[12px] text-mute">Validity left </span>}
          <Timer text={times.heldFor} exactMs={heldForAtLeastMs} />
          {!hasLabel && heldForAtLeastMs !== null && (
            <span className="mt-0.5 block w-20">
              <BarAt
                step={times.barStep}
                remainingMs={heldForAtLeastMs}
                fullMs={fullMs}
                fill={getLockLook(lock).bar}
                hasDrift
              />
            </span>
          )}
        </>
      );
    case "possibly_held":
      return (
        <span className="text-mute">
          {hasLabel && <span className="block text-[12px]">Validity left </span>}
          unknown
        </span>
      );
    case "split":
    case "leftover":
      if (isPossibleLock(lock)) return <KeyTtl lock={lock} />;
      if (freeFromMs === null || freeFromMs === 0)
        return <span className="text-mute">{freeFromMs === null ? "no TTL" : "available"}</span>;
      return (
        <span className="text-mute">
          {times.freeIn !== "elapsed" && <span className="block text-[12px]">Available in </span>}
          <Timer text={times.freeIn} exactMs={freeFromMs} />
        </span>
      );
    case "free":
      return <span className="text-mute">available</span>;
    default:
      return verdict satisfies never;
  }
}

/** Availability presumes a lock, so a possible lock without a quorum shows its longest TTL. */
function KeyTtl({ lock }: Pick<TimedProps, "lock">): ReactNode {
  const ttlMs = lock.noExpiry ? null : Math.max(0, ...lock.nodes.map(({ remainingMs }) => remainingMs ?? 0));
  return <TimeLeft remainingMs={ttlMs} takenAt={lock.takenAt} before="TTL " never="no TTL" />;
}

/** How many clients wait, and for how long the first of them has. */
export function WaitingCount({ lock: { waiting, evidence } }: Props): ReactNode {
  if (waiting === null) return <span className="text-[12px] text-mute">unknown</span>;
  if (waiting.count === 0) return <span className="text-mute">0</span>;
  const kinds = evidence.map(({ kind }) => kind);
  return (
    <span title={describeWaiting(waiting, kinds) ?? undefined}>
      <b className="font-semibold">{waiting.count.toLocaleString("en-US")}</b>{" "}
      <span className="block truncate text-[12px] text-mute">
        {isFromTrace(kinds) ? "traced" : `≥ ${formatDuration(waiting.longestMs)}`}
      </span>
    </span>
  );
}

export function SeenSince({ lock }: Pick<TimedProps, "lock">) {
  const seenFor = useSeenFor(lock);
  const { firstSeenAt, renewals, isAgeLowerBound = false } = lock;
  if (firstSeenAt === null) return <span className="text-mute">–</span>;
  return (
    <>
      <Timer text={atLeast(seenFor, isAgeLowerBound)} exactMs={isAgeLowerBound ? null : seenForMs(lock)} />
      {renewals > 0 && (
        <span title={`Renewals seen: ${renewals}`} className="block truncate text-[12px] text-mute">
          {" "}
          renewed {renewals.toLocaleString("en-US")}×
        </span>
      )}
    </>
  );
}
