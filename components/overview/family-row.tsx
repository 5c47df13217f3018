import { ChevronRight } from "lucide-react";
import type { ComponentProps, ReactNode } from "react";
import {
  describeLibrary,
  type FamilyList,
  type FamilySummary,
  formatDuration,
  getLockPath,
  readableKey,
  resourceIdOf,
} from "@/lib/contract";
import { type HeldLock, type Timed, timedWithin, useServerTime } from "@/lib/web";
import { ReleaseButton } from "../locks/acquire/release-button";
import { PipNames } from "../locks/pips";
import { ClockTime } from "../ui/clock-time";
import { Link } from "../ui/link";
import { WrappingName } from "../ui/resource-name";
import { markLowerBound, Timer } from "../ui/time-left";
import { Hint } from "../ui/tooltip";
import { FamilyCounts } from "./family-counts";
import { VotesAndValidity } from "./votes-and-validity";

/** The columns have fixed widths, so that no figure moves another. Narrow screens get several lines. */
export const ROW =
  "grid grid-cols-[minmax(0,1fr)_auto_auto] items-center gap-x-3 px-4 md:grid-cols-[minmax(0,1fr)_10rem_9.5rem_5rem] lg:grid-cols-[minmax(0,1fr)_11.5rem_9.5rem_5rem_19.5rem] xl:grid-cols-[minmax(0,1fr)_12rem_11rem_6rem_24rem]";

/** Narrow screens have no column heads to explain a dash. */
const NO_FIGURE = <span className="text-mute max-lg:hidden">–</span>;

export function hasManyNames(family: string): boolean {
  return family.includes("*");
}

type Props = {
  readonly family: FamilySummary;
  readonly list: Timed<FamilyList>;
  readonly missesLocks: boolean;
  /** The family's only lock, if this tab holds it. The row then has its name. */
  readonly lone: HeldLock | undefined;
  readonly isExpanded: boolean;
  readonly onToggle: () => void;
};

export function FamilyRow({ family, list, missesLocks, lone, isExpanded, onToggle }: Props): ReactNode {
  const { held, severity, library, purpose, typicalMs, oldest, estimated, lastHeldAt, status } = family;
  const name = lone?.resources[0] ?? family.family;
  const isOneName = lone !== undefined || !hasManyNames(name);
  const isOldestWorst = isOneName || severity === null || oldest?.status === status;
  const lock = (isOldestWorst ? oldest : undefined) ?? family.worstLock;
  return (
    <tr className={`${ROW} relative h-21 content-center hover:bg-hover md:h-16 lg:h-10`}>
      <th scope="row" className="flex min-w-0 items-center gap-2 text-left font-normal max-md:col-span-full">
        {isOneName ? (
          <span className="w-5 shrink-0" />
        ) : (
          <ExpandButton name={name} isExpanded={isExpanded} onToggle={onToggle} />
        )}
        <span className="flex min-w-0 text-[14px]">
          {isOneName ? (
            <Link
              href={getLockPath((lone ?? family).id)}
              prefetch={false}
              className="flex min-h-6 min-w-0 items-center before:absolute before:inset-0 hover:underline"
            >
              <FamilyName name={name} />
            </Link>
          ) : (
            <FamilyName name={name} />
          )}
        </span>
        <span className="min-w-0 flex-1 truncate text-[13px] text-mute">{describeLibrary(library)}</span>
        {lone && (
          <ReleaseButton held={lone} size="small" className="relative" aria-label={`Release ${readableKey(name)}`} />
        )}
      </th>
      <FamilyCounts {...{ family, missesLocks, isOneName }} />
      <td className="flex items-center gap-2.5 whitespace-nowrap tabular-nums max-md:justify-end">
        <Activity family={family} list={list} />
      </td>
      <td className="tabular-nums max-md:text-right">
        {typicalMs === null || purpose === "leader" ? (
          NO_FIGURE
        ) : (
          <span title={estimated ? "Includes holds whose times are estimated" : undefined} className="relative">
            {estimated && "~"}
            {formatDuration(typicalMs)}
            <span className="text-mute lg:hidden"> each</span>
          </span>
        )}
      </td>
      {held === 0 && !lock && lastHeldAt !== null && status !== "lost" ? (
        <td className="flex min-h-6 items-center gap-1 text-[13px] text-mute max-lg:col-span-full">
          {family.heldBeforeOutage ? (
            "ended"
          ) : (
            <>
              last held <ClockTime at={lastHeldAt} />
            </>
          )}
        </td>
      ) : (
        <HoldCell lock={lock && timedWithin(list, lock)} oldest={oldest} isOneOfMany={!isOneName} />
      )}
    </tr>
  );
}

/** The header of `HoldCell`. */
export function HoldHead({ nodes }: { readonly nodes: readonly string[] }): ReactNode {
  return (
    <th scope="col" className="flex items-center gap-2 whitespace-nowrap font-medium">
      <span title="The age of the oldest hold" className="w-22 shrink-0">
        Oldest
      </span>{" "}
      {nodes.length > 1 && <PipNames nodes={nodes}>Nodes</PipNames>} <span className="ml-6.5">Validity</span>
    </th>
  );
}

type HoldProps = Partial<ComponentProps<typeof VotesAndValidity>> & {
  /** The lock whose age is shown. */
  readonly oldest?: FamilySummary["oldest"];
  /** The row does not have the lock's name, so the cell names it and links to it. */
  readonly isOneOfMany?: boolean;
};

export function HoldCell({ lock, oldest = lock, isOneOfMany }: HoldProps): ReactNode {
  return (
    <td className="relative flex min-h-6 items-center gap-2 text-[13px] tabular-nums max-lg:col-span-full">
      <span className="w-22 shrink-0 whitespace-nowrap before:text-mute max-[23rem]:w-auto max-lg:not-empty:before:content-['age_']">
        {oldest?.firstSeenAt && <Age since={oldest.firstSeenAt} isLowerBound={oldest.isAgeLowerBound} />}
      </span>
      {lock && (
        <span className="grid min-w-0">
          {isOneOfMany && (
            <span className="truncate font-mono text-[11px] text-mute leading-3">{readableKey(lock.resource)}</span>
          )}
          <VotesAndValidity lock={lock} />
        </span>
      )}
      {lock && isOneOfMany && (
        <Link
          href={getLockPath(resourceIdOf(lock.resource))}
          prefetch={false}
          title={`Open ${readableKey(lock.resource)}`}
          className="absolute inset-0"
        />
      )}
    </td>
  );
}

/** The varying parts stand out. */
export function FamilyName({ name }: { readonly name: string }): ReactNode {
  const text = readableKey(name);
  return (
    <span title={text} className="line-clamp-2 wrap-anywhere text-left font-mono leading-4">
      {text.split(/(\*+)/).map((part, index) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: the parts of one name never change their order
        <span key={index} className={index % 2 === 1 ? "text-accent" : undefined}>
          <WrappingName text={part} />
        </span>
      ))}
    </span>
  );
}

type ExpandProps = { readonly name: string } & Pick<Props, "isExpanded" | "onToggle">;

/** Its `before` box makes the whole row clickable. */
export function ExpandButton({ name, isExpanded, onToggle }: ExpandProps): ReactNode {
  return (
    <button
      type="button"
      aria-label={`Locks of ${readableKey(name)}`}
      aria-expanded={isExpanded}
      onClick={onToggle}
      className="group -ml-1 grid size-6 shrink-0 place-items-center before:absolute before:inset-0"
    >
      <ChevronRight aria-hidden className="size-4 text-mute group-aria-expanded:rotate-90" />
    </button>
  );
}

function Activity({
  family: { perSecond, averagedOverMs, minutes, partial, estimated },
  list,
}: Pick<Props, "family" | "list">): ReactNode {
  const top = Math.max(0, ...minutes.map((rate) => rate ?? 0));
  const observed = minutes.filter((each) => each !== null);
  // A family that is idle now shows its average, so that the figure agrees with the bars.
  const perMinute = 60 * (perSecond || observed.reduce((sum, each) => sum + each, 0) / (observed.length || 1));
  // Until a minute has a bar, the rate is extrapolated from the first few acquires. The bars need the database.
  if (perMinute === 0 || (top === 0 && !list.historyUnavailable)) return NO_FIGURE;
  const periodMs = perSecond ? averagedOverMs : 60_000 * observed.length;
  const caveats = [
    periodMs && `The average over ${formatDuration(periodMs)}.`,
    partial && "There may be more: very short holds could not be counted.",
    estimated && "The number of holds is an estimate.",
  ].filter(Boolean);
  const digits = perMinute < 1 ? { maximumSignificantDigits: 1 } : { maximumFractionDigits: 0 };
  const rate = perMinute.toLocaleString("en-US", digits);
  const figure = estimated && !partial ? `~${rate}` : markLowerBound(rate, Boolean(partial));
  return (
    <>
      <span
        aria-hidden
        title="Holds that ended in each of the last 15 minutes"
        className="relative flex h-5 w-16 max-sm:hidden shrink-0 items-end gap-px border-line border-b xl:w-24"
      >
        {minutes.map((each, minute) => (
          <span
            // biome-ignore lint/suspicious/noArrayIndexKey: a bar stands for its place among the minutes
            key={minute}
            style={{ scale: `1 ${(each ?? 0) / (top || 1)}` }}
            className="h-full flex-1 origin-bottom bg-bar"
          />
        ))}
      </span>
      <span className="min-w-14">
        {caveats.length > 0 ? <Hint text={caveats.join(" ")}>{figure}</Hint> : figure}
        <span className="text-mute lg:hidden">/min</span>
      </span>
    </>
  );
}

/** In whole seconds and then minutes, so that a row rarely changes. @param since epoch milliseconds of the server */
export function Age({
  since,
  isLowerBound = false,
}: {
  readonly since: number;
  readonly isLowerBound?: boolean | undefined;
}): ReactNode {
  const seconds = useServerTime((now) => Math.floor(((now ?? since) - since) / 1000));
  if (seconds < 1) return <Timer text={isLowerBound ? "–" : "< 1s"} />;
  return (
    <Timer
      text={markLowerBound(formatDuration(1000 * (seconds < 60 ? seconds : seconds - (seconds % 60))), isLowerBound)}
    />
  );
}
