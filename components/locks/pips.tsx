import clsx from "clsx";
import { type CSSProperties, Fragment, memo } from "react";
import type { LockState, Reading } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { isPossibleLock, LOCK_STATUS_LOOKS } from "./verdicts";

/** OKLCH hues of competing tokens. None is green, amber or red, which mean state. */
const OTHER_TOKEN_HUES = [305, 225, 345, 265] as const;

/** After the votes: what may yet be one comes first. */
const LATER_READINGS: readonly Reading["reading"][] = ["unknown", "token", "foreign", "free"];

type PipReading = Pick<Reading, "node" | "reading" | "fingerprint" | "quarantined" | "isEnough" | "notCounted"> &
  Partial<Pick<Reading, "reason">>;

type Props = {
  /** One for each node, in order. */
  readonly readings: readonly PipReading[];
  /** Token shown without a mark. Other tokens of the lock have a dot or a bar, and another hue. */
  readonly holder: string | null;
  /** Background class of the leading token. */
  readonly fill?: string;
};

/** A meter that fills from the left with the leading token, with a line after as many nodes as a quorum needs. */
export function Pips({ readings, holder, fill }: Props) {
  if (readings.length === 0) return null;
  const tokens = tokensOf(readings, holder);
  // Where one key is enough, a quorum decides nothing.
  const quorum = readings.some(({ isEnough }) => isEnough) ? null : quorumOf(readings.length);
  const place = ({ reading, fingerprint, notCounted }: PipReading): number =>
    reading === "token" && notCounted === undefined
      ? tokens.indexOf(fingerprint ?? "")
      : tokens.length + LATER_READINGS.indexOf(reading);
  return (
    <span role="img" aria-label={spoken(readings)} className="inline-flex flex-wrap items-center gap-1 align-middle">
      {readings
        .toSorted((a, b) => place(a) - place(b))
        .map((reading, index) => (
          <Fragment key={reading.node}>
            <Pip reading={reading} fill={fill} rank={tokens.indexOf(reading.fingerprint ?? "")} />
            {index + 1 === quorum && index + 1 < readings.length && (
              <span data-quorum aria-hidden className="mx-px h-[19px] w-[2px] rounded-full bg-mute" />
            )}
          </Fragment>
        ))}
    </span>
  );
}

/** The leading token has the color of the verdict. */
export function getPipFill(lock: LockState): string {
  return LOCK_STATUS_LOOKS[isPossibleLock(lock) ? "possible" : lock.verdict].bar;
}

export const LockPips = memo(function LockPips({ lock }: { readonly lock: LockState }) {
  return <Pips readings={lock.nodes} holder={lock.holder?.fingerprint ?? null} fill={getPipFill(lock)} />;
});

type PipProps = {
  readonly reading: PipReading;
  readonly rank: number;
  readonly fill?: string;
};

/** Filled = has a token, empty = free, hatched = unknown, cross = foreign key, ring = quarantined. */
export function Pip({ reading, rank, fill = "bg-ok" }: PipProps) {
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
        isFilled && (hue === undefined ? `border-transparent ${fill}` : "token-fill"),
        kind === "free" && "border-edge",
        kind === "unknown" && "hatch border-edge border-dashed",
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

function spokenOne({ node, reading, fingerprint, quarantined, reason }: PipReading): string {
  const token = reading === "token" ? ` ${fingerprint ?? "a token"}` : "";
  const state = reading === "unknown" && reason ? reason : SPOKEN[reading];
  return `${node} ${state}${token}${quarantined ? ", quarantined" : ""}`;
}

function spoken(readings: readonly PipReading[]): string {
  return readings.map(spokenOne).join("; ");
}
