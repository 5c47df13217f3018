import clsx from "clsx";
import { StickyNote } from "lucide-react";
import { type KeyboardEvent, type ReactNode, useState } from "react";
import { type Cause, type CauseList, countOf } from "@/lib/contract";
import { ageOf, formatCountdown, type Timed, useTicking } from "@/lib/web";
import { TimeAgo } from "../ui/clock-time";
import { Timer } from "../ui/time-left";
import { AdvisedAction } from "./advised-action";
import { causeFacts, describeImpact, getCauseLook, nameSubject } from "./cause-words";

type Props = {
  readonly list: Timed<CauseList>;
  /** The issue in the panel beside the list. */
  readonly selectedId: string | null;
  readonly onSelect: (id: string) => void;
  /** Called on click and Enter: on a phone the issue replaces the list. */
  readonly onOpen: (id: string) => void;
};

const STEPS: Readonly<Record<string, number>> = { ArrowDown: 1, ArrowUp: -1 };

/** One card per issue. Arrow keys select a card, Enter opens it. */
export function IssueList({ list: { causes, total, takenAt }, selectedId, onSelect, onOpen }: Props): ReactNode {
  const [isHovered, setIsHovered] = useState(false);
  const [hasKeyboardFocus, setHasKeyboardFocus] = useState(false);
  const ordered = useStableOrder(causes, isHovered || hasKeyboardFocus);
  const move = (event: KeyboardEvent<HTMLUListElement>) => {
    const step = STEPS[event.key];
    if (step === undefined || !(event.target instanceof HTMLElement)) return;
    event.preventDefault();
    const cards = [...event.currentTarget.querySelectorAll<HTMLElement>("button[data-cause]")];
    const item = event.target.closest("li");
    const next = cards[cards.findIndex((card) => item?.contains(card)) + step];
    next?.focus();
    if (next?.dataset.cause !== undefined) onSelect(next.dataset.cause);
  };
  return (
    <div>
      <h2 className="mb-2 font-semibold text-[15px]">
        {countOf(total, "issue")}
        {total > causes.length && (
          <span className="font-normal text-[13px] text-mute"> · top {causes.length} shown</span>
        )}
      </h2>
      <ul
        aria-label="Issues"
        className="-m-1 grid grid-cols-1 gap-1.5 p-1 md:max-h-[44rem] md:overflow-y-auto"
        onKeyDown={move}
        onFocus={({ target }) => setHasKeyboardFocus(target.matches(":focus-visible"))}
        onBlur={() => setHasKeyboardFocus(false)}
        onPointerEnter={() => setIsHovered(true)}
        onPointerLeave={() => setIsHovered(false)}
      >
        {ordered.map((cause) => (
          <Card
            key={cause.id}
            cause={cause}
            takenAt={takenAt}
            isSelected={cause.id === selectedId}
            onOpen={() => onOpen(cause.id)}
          />
        ))}
      </ul>
    </div>
  );
}

/** The server's order. While `isFrozen`, cards keep their places, and new issues go last whatever their severity. */
function useStableOrder(causes: readonly Cause[], isFrozen: boolean): readonly Cause[] {
  const [ids, setIds] = useState<readonly string[]>([]);
  const position = ({ id }: Cause) => (ids.includes(id) ? ids.indexOf(id) : ids.length);
  const ordered = isFrozen ? causes.toSorted((a, b) => position(a) - position(b)) : causes;
  const orderedIds = ordered.map(({ id }) => id);
  if (orderedIds.join() !== ids.join()) setIds(orderedIds);
  return ordered;
}

/** A TTL counts only where nobody renews the keys: the TTL of a hung holder's lock would suggest that it is about to clear. */
function getClearingMs({ kind, service, advice, freeFromMs, past }: Cause): number | null {
  if (past !== undefined) return past.clearsInMs;
  const isAbandoned = advice?.action === "wait" && (kind === "client" || kind === "leftover" || kind === "split");
  return isAbandoned || service !== undefined ? freeFromMs : null;
}

type ClearsInProps = { readonly remainingMs: number; readonly takenAt: number | null };

/** Empty once the countdown ends: the lock may have been extended since it was read. */
function ClearsIn({ remainingMs, takenAt }: ClearsInProps): ReactNode {
  const text = useTicking((now) => {
    const leftMs = remainingMs - ageOf({ takenAt }, now);
    return leftMs > 0 ? ` · clears in ${formatCountdown(leftMs)}` : "";
  });
  return <Timer text={text} exactMs={remainingMs} />;
}

type CardProps = {
  readonly cause: Cause;
  readonly takenAt: number | null;
  readonly isSelected: boolean;
  readonly onOpen: () => void;
};

function Card({ cause, takenAt, isSelected, onOpen }: CardProps): ReactNode {
  const { id, trouble, waiting, note, since, past } = cause;
  const { icon: Icon, word, color } = getCauseLook(cause);
  const [impact, facts, clearingMs] = [describeImpact(cause), causeFacts(cause), getClearingMs(cause)];
  return (
    <li
      className={clsx(
        "relative grid grid-cols-1 gap-1 rounded-lg border border-line bg-panel px-3 py-2 text-[13px] hover:bg-hover",
        isSelected && "md:border-accent md:ring-1 md:ring-accent",
      )}
    >
      {/* Its `after` box makes the whole card clickable without nesting the action in it. */}
      <button
        type="button"
        data-cause={id}
        aria-current={isSelected ? "true" : undefined}
        onClick={onOpen}
        className="grid grid-cols-1 text-left after:absolute after:inset-0"
      >
        <span className="flex flex-wrap items-baseline gap-x-2.5 font-semibold text-[15px]">
          {impact !== null && <span className={color}>{impact} </span>}
          <span className={clsx("wrap-anywhere min-w-0", trouble === null && "line-clamp-3 font-mono text-[14px]")}>
            {nameSubject(cause)}
          </span>
        </span>{" "}
        <span className="wrap-anywhere line-clamp-4 text-mute">
          <span className={`font-semibold ${color}`}>
            <Icon aria-hidden className="mr-1 inline size-3.5 align-[-2px]" />
            {word}
          </span>
          {facts !== "" && ` · ${facts}`}
          {trouble === null && waiting?.count === 0 && " · nobody waits"}
        </span>
        {note !== undefined && (
          <span className="mt-1 flex items-start gap-1.5">
            <StickyNote aria-hidden className="mt-0.5 size-3.5 shrink-0 text-mute" />
            <span className="wrap-anywhere line-clamp-2">{note}</span>
          </span>
        )}
      </button>
      <div className="flex flex-wrap items-center gap-x-2.5 gap-y-1">
        <AdvisedAction cause={cause} onOpen={onOpen} />
        <span className="text-mute">
          {past === undefined ? "First seen" : "Last happened"} <TimeAgo at={past?.lastAt ?? since} />
          {clearingMs !== null && <ClearsIn remainingMs={clearingMs} takenAt={takenAt} />}
        </span>
      </div>
    </li>
  );
}
