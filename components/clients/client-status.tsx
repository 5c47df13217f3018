import { CircleCheck, CirclePause, CircleQuestionMark, type LucideIcon, Unplug } from "lucide-react";
import type { ReactNode } from "react";
import type { ClientStatus, ClientSummary } from "@/lib/contract";
import { Badge, type Tone } from "../ui/badge";
import { ClockTime } from "../ui/clock-time";
import { Unknown } from "../ui/tooltip";

interface StatusLook {
  readonly icon: LucideIcon;
  readonly tone: Tone;
  readonly meaning: string;
}

export const STATUS_LOOKS: Readonly<Record<ClientStatus, StatusLook>> = {
  responsive: { icon: CircleCheck, tone: "plain", meaning: "The process responds. Its work may still be stalled." },
  unresponsive: {
    icon: CirclePause,
    tone: "risk",
    meaning: "The process is connected but does not respond. It may be paused, busy or partitioned.",
  },
  disconnected: {
    icon: Unplug,
    tone: "bad",
    meaning: "The process has no connection to any node. It may have exited, or be partitioned and still running.",
  },
  unknown: {
    icon: CircleQuestionMark,
    tone: "unk",
    meaning: "The console cannot determine whether the process is connected.",
  },
};

type BadgeProps = {
  readonly status: ClientStatus;
  /** Locks that are still to be released. Disconnecting without any is what a normal exit looks like. */
  readonly holds?: number;
  /** Number of processes, if the badge stands for several. */
  readonly count?: number;
};

export function StatusBadge({ status, holds, count }: BadgeProps) {
  const { icon: Icon, tone } = STATUS_LOOKS[status];
  return (
    <Badge tone={status === "disconnected" && holds === 0 ? "plain" : tone}>
      <Icon aria-hidden className="size-3.5" />
      {count === undefined ? status : `${count.toLocaleString("en-US")} ${status}`}
    </Badge>
  );
}

/** @param at when the console first observed the status, Unix time in milliseconds */
export function StatusSince({ at }: { readonly at: number }) {
  return (
    <span className="font-normal text-[13px] text-mute">
      observed since <ClockTime at={at} />
    </span>
  );
}

/** Who waits for a client's locks that have an issue. */
export function BlockedClients({ names = [] }: { readonly names: readonly string[] | undefined }) {
  if (names.length === 0) return null;
  const more = names.length > 3 ? ` and ${names.length - 3} more` : "";
  return <bdi className="wrap-anywhere text-[13px] text-risk">blocks {names.slice(0, 3).join(", ") + more}</bdi>;
}

/** The numbers of nodes that these clients lock on, and whether any of their lists differs from other clients'. */
export function NodeCounts({ clients }: { readonly clients: readonly ClientSummary[] }): ReactNode {
  const counts = [...new Set(clients.flatMap(({ nodeCounts = [] }) => nodeCounts))].sort((a, b) => a - b);
  if (counts.length === 0) return <Unknown reason="Not reported by the client" />;
  return (
    <>
      {counts.join(", ")}{" "}
      {clients.some(({ hasOtherNodes }) => hasOtherNodes) && <Badge tone="risk">list differs</Badge>}
    </>
  );
}
