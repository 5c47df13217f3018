import clsx from "clsx";
import { StickyNote } from "lucide-react";
import { type KeyboardEvent, type ReactNode, useState } from "react";
import { ADVICE_LABELS, CAUSE_KINDS, type Cause, type CauseList, countOf } from "@/lib/contract";
import { ageOf, formatCountdown, type Timed, useTicking } from "@/lib/web";
import { isAboutSeries } from "../locks/detail/evidence-words";
import { ResourceName } from "../ui/resource-name";
import { Timer } from "../ui/time-left";
import { causeFacts, causeTitle, getAdvisedLock, getCauseLook } from "./cause-words";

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
  const ordered = useStableOrder(causes, isHovered);
  const move = (event: KeyboardEvent<HTMLUListElement>) => {
    const step = STEPS[event.key];
    if (step === undefined || !(event.target instanceof HTMLElement)) return;
    event.preventDefault();
    const cards = [...event.currentTarget.querySelectorAll<HTMLElement>("button[data-cause]")];
    const next = cards[cards.indexOf(event.target) + step];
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
        onPointerEnter={() => setIsHovered(true)}
        onPointerLeave={() => setIsHovered(false)}
      >
        {ordered.map((cause) => (
          <li key={cause.id}>
            <Card
              cause={cause}
              takenAt={takenAt}
              isSelected={cause.id === selectedId}
              onOpen={() => onOpen(cause.id)}
            />
          </li>
        ))}
      </ul>
    </div>
  );
}

/**
 * Orders by severity and kind, then by first appearance. The server's order depends on TTLs, so it changes with every renewal.
 * While `isFrozen`, new issues go last whatever their severity.
 */
function useStableOrder(causes: readonly Cause[], isFrozen: boolean): readonly Cause[] {
  const [ids, setIds] = useState<readonly string[]>([]);
  const position = ({ id }: Cause) => (ids.includes(id) ? ids.indexOf(id) : ids.length);
  const rank = ({ kind, severity }: Cause) =>
    isFrozen ? 0 : CAUSE_KINDS.indexOf(kind) + (severity === "critical" ? 0 : CAUSE_KINDS.length);
  const ordered = causes.toSorted((a, b) => rank(a) - rank(b) || position(a) - position(b));
  const orderedIds = ordered.map(({ id }) => id);
  if (orderedIds.join() !== ids.join()) setIds(orderedIds);
  return ordered;
}

type TtlProps = { readonly label: string; readonly remainingMs: number; readonly takenAt: number | null };

/** Empty once the countdown ends: the lock may have been extended since it was read. */
function Ttl({ label, remainingMs, takenAt }: TtlProps): ReactNode {
  const text = useTicking((now) => {
    const leftMs = remainingMs - ageOf({ takenAt }, now);
    return leftMs > 0 ? `${label} ${formatCountdown(leftMs)}` : "";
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
  const { id, trouble, freeFromMs, advice } = cause;
  const { icon: Icon, word, color } = getCauseLook(cause);
  const facts = causeFacts(cause);
  const advised = getAdvisedLock(cause);
  return (
    <button
      type="button"
      data-cause={id}
      aria-current={isSelected ? "true" : undefined}
      onClick={onOpen}
      className={clsx(
        "grid w-full grid-cols-1 rounded-lg border border-line bg-panel px-3 py-2 text-left text-[13px] hover:bg-hover",
        isSelected && "md:border-accent md:ring-1 md:ring-accent",
      )}
    >
      <span className="flex items-center justify-between gap-x-3">
        <span className={`inline-flex items-center gap-1.5 font-semibold ${color}`}>
          <Icon aria-hidden className="size-3.5 shrink-0" />
          {word}
        </span>
        {trouble === null &&
          cause.kind !== "deadlock" &&
          !isAboutSeries(cause) &&
          freeFromMs !== null &&
          freeFromMs > 0 && (
            <span className="whitespace-nowrap text-mute">
              <Ttl label={cause.service ? "clears in" : "TTL"} remainingMs={freeFromMs} takenAt={takenAt} />
            </span>
          )}
      </span>
      <span className={clsx("wrap-anywhere font-semibold text-[14px]", trouble === null && "line-clamp-3 font-mono")}>
        {causeTitle(cause)}
      </span>
      <span title={facts} className="wrap-anywhere line-clamp-4 text-mute">
        {facts}
      </span>
      {advice !== null && (
        <span title={advice.check ?? undefined} className="wrap-anywhere line-clamp-2">
          Advice: {ADVICE_LABELS[advice.action]}
          {advice.check !== null && " (check first)"}
          {advised !== undefined && (
            <>
              {" "}
              · <ResourceName name={advised.resource} />
            </>
          )}
        </span>
      )}
      {cause.note !== undefined && (
        <span className="mt-1 flex items-start gap-1.5">
          <StickyNote aria-hidden className="mt-0.5 size-3.5 shrink-0 text-mute" />
          <span className="wrap-anywhere line-clamp-2">{cause.note}</span>
        </span>
      )}
    </button>
  );
}
