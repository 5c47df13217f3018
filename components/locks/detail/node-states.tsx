import type { ReactNode } from "react";
import { groupedBy, type LockDetail, type Reading } from "@/lib/contract";
import { type Timed, useCluster, useForbiddenReason } from "@/lib/web";
import { CopyButton } from "../../ui/copy-button";
import { TextWithDurations, TimeLeft } from "../../ui/time-left";
import { getPipFill, Pip, tokensOf } from "../pips";
import { redisCliCommand } from "./redis-cli";

type Props = { readonly lock: Timed<LockDetail> };

const READING_WORDS = { token: null, free: "no key", unknown: "unknown", foreign: "foreign key" } as const;

/** A tile for each node with its key's TTL, and why nodes would refuse an acquire. */
export function NodeStates({ lock }: Props): ReactNode {
  const { nodes, holder, takenAt } = lock;
  const tokens = tokensOf(nodes, holder?.fingerprint ?? null);
  return (
    <>
      <ul
        aria-label="Nodes"
        className="wrap-anywhere grid grid-cols-[repeat(auto-fit,minmax(8rem,1fr))] gap-1.5 text-[13px]"
      >
        {nodes.map((reading) => (
          <li key={reading.node} className="max-w-80 rounded-lg border border-line py-1 pr-1 pl-2">
            <div className="flex min-h-6 items-center gap-2">
              <Pip fill={getPipFill(lock)} reading={reading} rank={tokens.indexOf(reading.fingerprint ?? "")} />
              <b className="font-semibold">{reading.node}</b>{" "}
            </div>
            <div className="flex items-center justify-between">
              {" "}
              <p className={reading.reading === "unknown" ? "text-unk" : "text-mute"}>
                {READING_WORDS[reading.reading]}{" "}
                {(reading.reading === "token" || reading.reading === "foreign") && (
                  <b className="font-semibold text-ink">
                    <TimeLeft
                      before="TTL "
                      remainingMs={reading.remainingMs}
                      takenAt={takenAt}
                      never="no TTL"
                      over="expired"
                    />
                  </b>
                )}
              </p>
              <RedisCli lock={lock} reading={reading} />
            </div>
            {tokens.length > 1 && reading.fingerprint !== null && <code>{reading.fingerprint}</code>}
            {reading.quarantined && <p className="text-unk">quarantined</p>}
            {reading.notCounted && <p className="text-unk">not counted: {reading.notCounted}</p>}
          </li>
        ))}
      </ul>
      <Obstacles lock={lock} />
    </>
  );
}

/** Nodes with the same reason share a line. */
function Obstacles({ lock: { obstacles, nodes, takenAt } }: Props): ReactNode {
  const refusing = obstacles.filter(({ canAcquire }) => canAcquire !== true);
  return [...groupedBy(refusing, ({ reason }) => reason)].map(([reason, group]) => {
    // If only the key is in the way, its tile already shows the time.
    const waits = group.flatMap(({ node, freeInMs }) => {
      const ttlMs = nodes.find((reading) => reading.node === node)?.remainingMs ?? 0;
      return freeInMs !== null && freeInMs > ttlMs ? freeInMs : [];
    });
    return (
      <p key={reason} className="wrap-anywhere text-[13px] text-mute">
        <b className="font-semibold text-ink">{group.map(({ node }) => node).join(", ")}:</b>{" "}
        <TextWithDurations>{reason}</TextWithDurations>
        {waits.length > 0 && (
          <>
            {" "}
            Available in <TimeLeft remainingMs={Math.max(...waits)} takenAt={takenAt} over="0s" />.
          </>
        )}
      </p>
    );
  });
}

function RedisCli({ lock, reading }: { readonly lock: LockDetail; readonly reading: Reading }) {
  const node = useCluster().data?.nodes.find(({ id }) => id === reading.node);
  // Viewers do not get the arguments for TLS and the login.
  const isForbidden = useForbiddenReason("operator") !== null;
  if (node === undefined || isForbidden) return null;
  return (
    <CopyButton
      text={redisCliCommand(node, lock.resource, reading.type)}
      what={`redis-cli command for node ${reading.node}`}
    />
  );
}
