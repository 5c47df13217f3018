import type { ReactNode } from "react";
import { escapeInvisible, type HolderConnection, hostOf } from "@/lib/contract";
import { Badge } from "../ui/badge";
import { ClockTime } from "../ui/clock-time";

type Props = { readonly connection: HolderConnection };

const TONES = { open: "ok", closed: "risk", unknown: "unk" } as const;

/** Null also for viewers, who get no addresses. */
export function getHost(connection: HolderConnection | null | undefined): string | null {
  return connection?.address ? hostOf(connection.address) : null;
}

export function ConnectionAddress({ connection: { address, name, library } }: Props): ReactNode {
  if (address === null) return <span className="text-mute">address shown to operators</span>;
  return (
    <>
      <code>{address}</code>{" "}
      <bdi className="text-mute">{escapeInvisible([name, library].filter(Boolean).join(", "))}</bdi>
    </>
  );
}

export function ConnectionStatus({ connection: { status, closedAt, note } }: Props): ReactNode {
  return (
    <>
      <Badge tone={TONES[status]}>
        <span>
          {status === "closed" ? "disconnected" : status}
          {closedAt !== null && (
            <>
              {" "}
              at <ClockTime at={closedAt} />
            </>
          )}
        </span>
      </Badge>{" "}
      <span className="text-mute">{note}</span>
    </>
  );
}
