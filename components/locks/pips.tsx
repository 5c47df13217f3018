import clsx from "clsx";
import { type CSSProperties, memo, type ReactNode } from "react";
import { type LockState, nameServer, type Reading } from "@/lib/contract";

/** OKLCH hues of competing tokens. None is green, amber or red, which mean state. */
const OTHER_TOKEN_HUES = [305, 225, 345, 265] as const;

/** A square and the gap after it. */
const STEP_PX = 16;
/** More nodes take two lines. */
const ONE_LINE_MAX = 5;
const SQUARES = "flex shrink-0 flex-wrap gap-[3px]";

type PipReading = Pick<Reading, "node" | "server" | "reading" | "fingerprint" | "quarantined" | "notCounted"> &
  Partial<Pick<Reading, "reason">>;

type Props = {
  /** One for each node, in order. */
  readonly readings: readonly PipReading[];
  /** Token shown without a mark. Other tokens of the lock have a dot or a bar, and another hue. */
  readonly holder: string | null;
  /** By default, the masters that have the leading token. */
  readonly votes?: number;
};

/** Width in pixels of a lock's squares, without their count. */
export function measurePips(nodeCount: number): number {
  return STEP_PX * (nodeCount <= ONE_LINE_MAX ? nodeCount : Math.ceil(nodeCount / 2));
}

/** One square for each node, in the order of the nodes, and a count such as "3/5" if a vote is missing. */
export function Pips({ readings, holder, votes }: Props): ReactNode {
  if (readings.length === 0) return null;
  const tokens = tokensOf(readings, holder);
  const isVote = ({ reading, fingerprint, notCounted }: PipReading): boolean =>
    reading === "token" && fingerprint === tokens[0] && notCounted === undefined;
  return (
    <span className="inline-flex items-center gap-0.5 align-middle">
      <span
        role="img"
        aria-label={spoken(readings)}
        style={{ width: measurePips(readings.length) }}
        className={`${SQUARES} pr-0.5`}
      >
        {readings.map((reading) => (
          <Pip key={reading.node} reading={reading} rank={tokens.indexOf(reading.fingerprint ?? "")} />
        ))}
      </span>
      {readings.length > 1 && (
        <span
          className={readings.every(isVote) ? "sr-only" : "text-[12px] text-mute tabular-nums"}
        >{`${votes ?? readings.filter(isVote).length}/${readings.length}`}</span>
      )}
    </span>
  );
}

type NamesProps = { readonly nodes: readonly string[]; readonly children?: ReactNode };

/** For a column's header: each node's letter in the place of its square. Longer names would run together, so `children` replace them. */
export function PipNames({ nodes, children }: NamesProps): ReactNode {
  const width = measurePips(nodes.length);
  if (nodes.some(({ length }) => length > 1))
    return (
      <span title={`One square for each node: ${nodes.join(", ")}`} style={{ width }} className="min-w-fit shrink-0">
        {children}
      </span>
    );
  return (
    <>
      <span className="sr-only">{nodes.join(", ")}</span>
      <span
        aria-hidden
        style={{ width }}
        className={`${SQUARES} shrink-0 font-mono font-normal text-[11px] leading-none`}
      >
        {nodes.map((node) => (
          <span key={node} className="w-[13px] text-center">
            {node}
          </span>
        ))}
      </span>
    </>
  );
}

export const LockPips = memo(function LockPips({
  lock,
}: {
  readonly lock: Pick<LockState, "nodes" | "holder" | "votes">;
}) {
  return <Pips readings={lock.nodes} holder={lock.holder?.fingerprint ?? null} votes={lock.votes} />;
});

type PipProps = {
  readonly reading: PipReading;
  readonly rank: number;
};

/** Filled = has a token, empty = free, dashed = not read, cross = foreign key, ring = quarantined. */
export function Pip({ reading, rank }: PipProps) {
  const { reading: kind, quarantined } = reading;
  const isFilled = kind === "token";
  const hue = isFilled && rank > 0 ? OTHER_TOKEN_HUES[(rank - 1) % OTHER_TOKEN_HUES.length] : undefined;
  return (
    <span
      data-pip={kind}
      title={spokenOne(reading)}
      style={hue !== undefined ? ({ "--token-hue": hue } as CSSProperties) : undefined}
      className={clsx(
        "relative inline-grid size-[13px] shrink-0 place-items-center rounded-[4px] border-[1.5px]",
        isFilled && (hue === undefined ? "border-transparent bg-node" : "token-fill"),
        kind === "free" && "border-edge",
        kind === "unknown" && "border-bad border-dashed",
        kind === "foreign" && "border-mute",
        quarantined && "ring-2 ring-unk ring-offset-2 ring-offset-panel",
      )}
    >
      {isFilled && rank === 1 && <span aria-hidden className="size-[5px] rounded-full bg-panel" />}
      {isFilled && rank > 1 && <span aria-hidden className="h-[3px] w-[8px] bg-panel" />}
      {kind === "foreign" && (
        <span aria-hidden className="font-bold text-[12px] text-mute leading-none">
          ×
        </span>
      )}
    </span>
  );
}

/** Tokens of a lock: the holder's first, then by number of nodes. */
export function tokensOf(readings: readonly PipReading[], holder: string | null): readonly string[] {
  const counts = new Map<string, number>();
  for (const { fingerprint, reading } of readings) {
    if (reading === "token" && fingerprint !== null) counts.set(fingerprint, (counts.get(fingerprint) ?? 0) + 1);
  }
  const weight = (token: string) => (token === holder ? Number.POSITIVE_INFINITY : (counts.get(token) ?? 0));
  return [...counts.keys()].sort((a, b) => weight(b) - weight(a));
}

const SPOKEN = { token: "holds", free: "free", unknown: "not read", foreign: "has a foreign key" } as const;

function spokenOne({ reading, fingerprint, quarantined, reason, ...place }: PipReading): string {
  const token = reading === "token" ? ` ${fingerprint ?? "a token"}` : "";
  const state = reading === "unknown" && reason ? reason : SPOKEN[reading];
  return `${nameServer(place)} ${state}${token}${quarantined ? ", quarantined" : ""}`;
}

function spoken(readings: readonly PipReading[]): string {
  return readings.map(spokenOne).join("; ");
}
