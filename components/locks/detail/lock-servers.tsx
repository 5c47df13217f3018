import type { ReactNode } from "react";
import {
  capitalize,
  differsOnServers,
  formatServerFinding,
  isOtherPrimary,
  type LockDetail,
  listServerNotes,
  SERVER_KEYS,
  type Server,
  summarizeReplicas,
} from "@/lib/contract";
import type { Timed } from "@/lib/web";
import { ServerFindingText } from "../../nodes/server-finding";
import { ReplicaState, ServerRole } from "../../nodes/server-table";
import { Badge } from "../../ui/badge";
import { TimeLeft } from "../../ui/time-left";
import { ValidityBar } from "../validity-bar";

type Props = { readonly lock: Timed<LockDetail> };

/** What the servers behind the nodes mean for this lock. The worst finding leads, and the others have a line each. */
export function LockServerFindings({ lock }: Props): ReactNode {
  const [first, ...others] = lock.servers?.findings ?? [];
  if (first === undefined) return null;
  // The card of the lock's own issue follows, with its advice.
  const hasStep = lock.severity === null || !lock.advice.reason.includes(first.nextStep);
  return (
    <section
      aria-label="Servers"
      className={`wrap-anywhere grid gap-1.5 rounded-xl border border-line border-l-4 bg-panel px-3 py-3 sm:px-5 ${first.severity === "critical" ? "border-l-bad" : "border-l-(--risk-fill)"}`}
    >
      <ServerFindingText finding={first} readAt={lock.readAt} hasStep={hasStep} />
      {others.map((finding) => (
        <p key={finding.headline} className="max-w-5xl text-[13.5px] text-mute">
          <span className="text-ink">{formatServerFinding(finding, lock.readAt)}.</span> {finding.effect}
        </p>
      ))}
    </section>
  );
}

/** The lock's key on each server where they differ, and otherwise one line about the replicas. */
export function LockOnServers({ lock }: Props): ReactNode {
  const groups = lock.servers?.groups ?? [];
  if (!differsOnServers(lock)) {
    const summary = summarizeReplicas(groups.flatMap(({ servers }) => servers));
    return summary && <p className="text-[13px] text-mute">{capitalize(summary)}</p>;
  }
  const rows = groups.flatMap(({ node, servers }) => {
    const { reading, remainingMs = null } = lock.nodes.find((each) => each.node === node) ?? {};
    const key =
      reading === "unknown" ? undefined : ({ value: reading === "free" ? "none" : "same", remainingMs } as const);
    return servers.map((server, index) => (index === 0 ? { ...server, key } : server));
  });
  const fullMs = Math.max(lock.fullMs ?? 0, ...rows.map(({ key }) => key?.remainingMs ?? 0));
  return (
    <ul
      aria-label="Key on each server"
      className="grid grid-cols-[auto_auto_minmax(0,1fr)] gap-x-4 max-sm:grid-cols-[1fr_auto]"
    >
      {rows.map((server) => (
        <li key={server.address} className="col-span-full grid min-h-7 grid-cols-subgrid items-center text-[13px]">
          <code>{server.address}</code>
          <span>
            <ServerRole server={server} />
          </span>
          <ServerKey server={server} fullMs={fullMs} takenAt={lock.takenAt} />
        </li>
      ))}
    </ul>
  );
}

type KeyProps = { readonly server: Server; readonly fullMs: number; readonly takenAt: number | null };

function ServerKey({ server, fullMs, takenAt }: KeyProps): ReactNode {
  const { key } = server;
  const remainingMs = key?.remainingMs ?? null;
  return (
    <span className="flex flex-wrap items-center gap-x-3 text-mute max-sm:col-span-full max-sm:pb-1.5">
      <ReplicaState server={server} />
      {key?.value === "none" && <span>{SERVER_KEYS.none}</span>}
      {key !== undefined && key.value !== "none" && (
        <>
          <span className="w-[min(32rem,45%)]">
            <ValidityBar remainingMs={remainingMs} takenAt={takenAt} fullMs={fullMs} />
          </span>
          <span className="min-w-12 text-ink tabular-nums">
            <TimeLeft remainingMs={remainingMs} takenAt={takenAt} over="expired" />
          </span>
        </>
      )}
      {key?.value === "other" && <Badge tone={isOtherPrimary(server) ? "bad" : "risk"}>{SERVER_KEYS.other}</Badge>}
      {key === undefined && <span>{listServerNotes(server).join(" · ")}</span>}
    </span>
  );
}
