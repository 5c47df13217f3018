import type { ReactNode } from "react";
import {
  atLeast,
  CONCLUSION_LABELS,
  countOf,
  describeClient,
  escapeInvisible,
  formatDuration,
  formatLockStatus,
  type Hold,
  isLengthLowerBound,
  summarizeHoldEnd,
} from "@/lib/contract";
import { ClockTime } from "../../ui/clock-time";
import { Duration } from "../../ui/time-left";
import { EVIDENCE_WORDS } from "../detail/evidence-words";
import { ConnectionAddress, ConnectionStatus, getHost } from "../holder-connection";
import { SEVERITY_COLORS } from "../verdicts";
import { findPinKind, isCutShort, UNIDENTIFIED } from "./hold-lanes";
import { ACTION_LOOKS, PIN_LOOKS } from "./hold-looks";

type Props = { readonly label: string; readonly holds: readonly Hold[]; readonly readAt: number };

/** Everything that is recorded about each hold, as text. */
export function HoldRows({ label, holds, readAt }: Props): ReactNode {
  return (
    <ol aria-label={label} className="wrap-anywhere divide-y divide-line text-[13px]">
      {holds.map((hold) => (
        <HoldRow key={`${hold.startedAt} ${hold.fingerprint}`} hold={hold} readAt={readAt} />
      ))}
    </ol>
  );
}

function HoldRow({ hold, readAt }: { readonly hold: Hold; readonly readAt: number }): ReactNode {
  const { client, label, fingerprint, startedAt, isStartExact, endedAt, end, ttlMs, renewals, releasedAt } = hold;
  const { connection } = hold;
  const pin = findPinKind(hold);
  const color = pin !== null ? PIN_LOOKS[pin].color : end === "expired" ? "text-risk" : "";
  return (
    <li className="grid gap-x-4 py-1.5 md:grid-cols-[11rem_minmax(0,1fr)_minmax(0,1.5fr)]">
      <span className="text-mute">
        {!isStartExact && "before "}
        <ClockTime at={startedAt} />
      </span>
      <span>
        <bdi className="font-semibold">
          {escapeInvisible(client ? describeClient(client) : (label ?? getHost(connection) ?? UNIDENTIFIED))}
        </bdi>{" "}
        <code className="text-mute">{fingerprint}</code>
        {connection && (
          <span className="block">
            <ConnectionAddress connection={connection} />
          </span>
        )}
      </span>
      <div>
        <p>
          <b className={`font-semibold ${color}`}>{summarizeHoldEnd(hold)}</b> after{" "}
          <Duration ms={(endedAt ?? readAt) - startedAt} isLowerBound={isLengthLowerBound(hold)} />
          <span className="text-mute">
            {!hold.isEstimated &&
              ` · ${ttlMs === null ? "no TTL" : `TTL ${hold.isTtlLowerBound ? "at least " : ""}${formatDuration(ttlMs)}`}`}
            {renewals > 0 && ` · ${countOf(renewals, "renewal")}`}
          </span>
        </p>
        {releasedAt !== null && endedAt !== null && (
          <p className="text-risk">
            Holder released <Duration ms={releasedAt - endedAt} /> later, at <ClockTime at={releasedAt} />
          </p>
        )}
        {releasedAt === null && endedAt !== null && isCutShort(hold) && (
          <p className="text-risk">
            Valid for its holder{" "}
            {hold.validUntil === null ? (
              "with no end"
            ) : (
              <>
                until <ClockTime at={hold.validUntil} /> at the latest
              </>
            )}
          </p>
        )}
        {hold.holderLostAt !== null && (
          <p className="text-bad">
            Holder disconnected at <ClockTime at={hold.holderLostAt} />
          </p>
        )}
        {/* A connection is no longer followed once its hold has ended. */}
        {connection && (end === null || connection.status === "closed") && (
          <p>
            Connection <ConnectionStatus connection={connection} />
          </p>
        )}
        {hold.conclusions?.map(({ kind }) => (
          <p key={kind} className="text-risk">
            Trace: {CONCLUSION_LABELS[kind]}
          </p>
        ))}
        {hold.conditions.map((condition) => (
          <p key={condition.from}>
            <span className={SEVERITY_COLORS[condition.severity].text}>{formatLockStatus(condition)}</span> from{" "}
            <ClockTime at={condition.from} /> for{" "}
            <Duration ms={(condition.until ?? readAt) - condition.from} isLowerBound={isLengthLowerBound(hold)} />
            {describeEvidence(condition)}
          </p>
        ))}
        {hold.actions.map(({ action, at, actor, reason }) => (
          <p key={`${at} ${action}`}>
            {ACTION_LOOKS[action].word} by <bdi>{actor}</bdi> at <ClockTime at={at} />
            {reason !== null && <bdi> “{reason}”</bdi>}
          </p>
        ))}
        {hold.waits.length > 0 && <p className="text-mute">Waiting: {hold.waits.map(describeWait).join(", ")}</p>}
      </div>
    </li>
  );
}

function describeEvidence({ evidence, status }: Hold["conditions"][number]): string {
  const words = evidence.filter((kind) => kind !== status).map((kind) => EVIDENCE_WORDS[kind]);
  return words.length === 0 ? "" : `: ${words.join(", ")}`;
}

function describeWait({ client, count, from, until }: Hold["waits"][number]): string {
  const who = client === null ? countOf(count, "client") : `${count > 1 ? `${count} × ` : ""}${describeClient(client)}`;
  return `${escapeInvisible(who)} ${until > from ? `for ${atLeast(formatDuration(until - from))}` : "in one sample"}`;
}
