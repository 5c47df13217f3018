import { memo, type ReactNode } from "react";
import {
  CONNECTION_LABELS,
  describeHoldEnd,
  describeLibrary,
  describeRenewing,
  findUnconfirmedValidity,
  formatDuration,
  getHolderName,
  getLockPath,
  getSecondaryVerdict,
  type LockState,
  readableKey,
  seenForMs,
} from "@/lib/contract";
import { belowProxy, type Timed } from "@/lib/web";
import { formatProcess } from "../clients/client-identity";
import { usePath } from "../ui/link";
import { ShortName } from "../ui/short-name";
import { markLowerBound, TimeLeft, Timer } from "../ui/time-left";
import { Unknown } from "../ui/tooltip";
import { EVIDENCE_WORDS } from "./detail/evidence-words";
import { getHost } from "./holder-connection";
import { describeWaiting, isFromTrace } from "./impact";
import { type RowTimes, useRowTimes, useSeenFor } from "./row-times";
import { BarAt } from "./validity-bar";
import { UnconfirmedValidity } from "./validity-note";
import { isPossibleLock } from "./verdicts";
import { LastProgress } from "./work-progress";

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

/** The evidence that the holder, its progress, the waiters or the age already show. */
const IN_OTHER_COLUMNS = [
  "no_progress",
  "queue_stalled",
  "renewed_long",
  "never_renewed",
  "connection_closed",
  "holder_disconnected",
  "holder_unresponsive",
];

/** What the status leaves out. */
function listStatusDetails(lock: LockState): readonly string[] {
  return [
    isPossibleLock(lock) && lock.status !== "possible" ? "possible lock" : null,
    getSecondaryVerdict(lock),
    lock.status === "lost" && lock.formerHolder?.lostBy ? describeHoldEnd(lock.formerHolder) : null,
    lock.noExpiry && lock.status !== "no_expiry" && lock.heldForAtLeastMs !== null ? "no TTL" : null,
    lock.revoked && lock.status !== "revoked" ? "revoked" : null,
    ...listExtraEvidence(lock).map(({ kind }) => (IN_OTHER_COLUMNS.includes(kind) ? null : EVIDENCE_WORDS[kind])),
  ].filter((detail) => detail !== null);
}

export const StatusDetails = memo(function StatusDetails({ lock }: Pick<TimedProps, "lock">): ReactNode {
  const text = listStatusDetails(lock).join(", ");
  const title = [text, ...listExtraEvidence(lock).map((each) => each.text)].join("\n");
  return (
    (text || lock.progress) && (
      <span title={title} className="line-clamp-2 whitespace-normal text-[12px] text-mute leading-[15px]">
        {lock.progress && <LastProgress lock={lock} />}
        {lock.progress && text ? `, ${text}` : text}
      </span>
    )
  );
});

/** The holder's name, if it has one, and the most telling thing about it. */
export function summarizeHolder(lock: LockState): { readonly name: string | null; readonly detail: string | null } {
  const { client, connection } = lock.holder ?? {};
  const name = getHolderName(lock);
  if (client) return { name, detail: client.status === "responsive" ? `on ${client.host}` : client.status };
  const host = getHost(connection);
  if (connection?.status === "closed") return { name, detail: "disconnected" };
  return { name, detail: host !== null && host !== name ? `on ${host}` : null };
}

export const HolderName = memo(function HolderName({ lock }: Props): ReactNode {
  const { name, detail } = summarizeHolder(lock);
  const { client, connection, label } = lock.holder ?? {};
  const facts = [
    name,
    label !== name && label,
    client && formatProcess(client),
    connection?.address,
    connection && CONNECTION_LABELS[connection.status],
    describeLibrary(lock.layout),
  ];
  return (
    <span title={facts.filter(Boolean).join("\n")}>
      <span className="mr-1">{name ?? <Unknown />}</span>{" "}
      {lock.severity !== null && client ? (
        // The next step of an issue is to check this process, so a long host name is cut before its PID.
        <span className="inline-flex max-w-full whitespace-nowrap align-bottom text-[12px] text-mute">
          <span className="truncate">
            {client.status !== "responsive" && `${client.status} · `}
            {client.host}
          </span>
          , PID&nbsp;{client.pid}
        </span>
      ) : (
        <span className="text-[13px] text-mute">{detail}</span>
      )}
    </span>
  );
});

/** `HeldFor` with its own timer, so that the rest of a row does not render on each tick. */
export function Validity({ lock }: Pick<TimedProps, "lock">) {
  return <HeldFor lock={lock} times={useRowTimes(lock)} />;
}

/** Validity left or, for a lock without a holder, the time until it is available. */
export function HeldFor({ lock, times }: TimedProps) {
  const { verdict, heldForAtLeastMs, freeFromMs } = lock;
  const unconfirmed = findUnconfirmedValidity(lock);
  if (unconfirmed !== null) return <UnconfirmedValidity {...unconfirmed} takenAt={lock.takenAt} />;
  // Beside an issue, a countdown reads as the time until the issue ends.
  const renewing = lock.severity === null ? null : describeRenewing(lock);
  if (renewing !== null) return <span className="text-[13px]">{renewing}</span>;
  switch (verdict) {
    case "held":
    case "at_risk":
      return (
        <span className="flex items-center gap-2">
          {/* On a phone, the bar takes only the room that the squares and the time leave. */}
          <span className="w-14 max-w-14 shrink-0 max-md:grow max-md:basis-0">
            <BarAt step={times.barStep} />
          </span>
          {/* A phone's cards have no column heads. */}
          <span
            className={heldForAtLeastMs === null ? undefined : "after:text-mute max-md:in-[li]:after:content-['_left']"}
          >
            <Timer text={times.heldFor} exactMs={heldForAtLeastMs} />
          </span>
        </span>
      );
    case "possibly_held":
      return <Unknown />;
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
  if (waiting === null) return <Unknown />;
  if (waiting.count === 0) return <span className="text-mute">0</span>;
  const kinds = evidence.map(({ kind }) => kind);
  return (
    <span title={describeWaiting(waiting, kinds) ?? undefined}>
      {waiting.count.toLocaleString("en-US")}{" "}
      <span className="block truncate text-[12px] text-mute">
        {isFromTrace(kinds) ? "traced" : markLowerBound(formatDuration(waiting.longestMs))}
      </span>
    </span>
  );
}

export function SeenSince({ lock }: Pick<TimedProps, "lock">) {
  const seenFor = useSeenFor(lock);
  const { firstSeenAt, isAgeLowerBound = false } = lock;
  if (firstSeenAt === null || (isAgeLowerBound && seenFor === "< 1s")) return <Unknown />;
  return <Timer text={markLowerBound(seenFor, isAgeLowerBound)} exactMs={isAgeLowerBound ? null : seenForMs(lock)} />;
}
