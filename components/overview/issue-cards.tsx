import clsx from "clsx";
import { StickyNote } from "lucide-react";
import type { KeyboardEvent, ReactNode } from "react";
import { capitalize, countOf, type Issue, type IssueList } from "@/lib/contract";
import { useStableOrder } from "@/lib/web";
import { NodeText } from "../nodes/node-text";
import { Age } from "./family-row";
import { describeImpact, getIssueLook, nameSubject } from "./issue-words";

type Props = {
  readonly list: IssueList;
  /** The issue in the panel beside the list. */
  readonly selectedId: string | null;
  readonly onSelect: (id: string) => void;
  /** Called on click and Enter: on a phone the issue replaces the list. */
  readonly onOpen: (id: string) => void;
};

/** Each is 57 pixels high, unless it has a note. */
const ROWS_IN_VIEW = 6;
const STEPS: Readonly<Record<string, number>> = { ArrowDown: 1, ArrowUp: -1 };

/** One entry per issue. Arrow keys select one, Enter opens it. */
export function IssueCards({ list: { causes, total, readAt }, selectedId, onSelect, onOpen }: Props): ReactNode {
  const { ordered, listeners } = useStableOrder(causes);
  const scrolls = ordered.length > ROWS_IN_VIEW;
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
    <>
      {" "}
      <ul
        aria-label="Issues"
        className={clsx("divide-y divide-line", scrolls && "snap-y overflow-y-auto md:max-h-[342px]")}
        onKeyDown={move}
        {...listeners}
      >
        {ordered.map((issue) => (
          <Entry
            key={issue.id}
            issue={issue}
            readAt={readAt}
            isSelected={issue.id === selectedId}
            onOpen={() => onOpen(issue.id)}
          />
        ))}
        {total > causes.length && (
          <li className="px-4 py-2 text-[13px] text-mute">
            and {(total - causes.length).toLocaleString("en-US")} less urgent
          </li>
        )}
      </ul>
      {scrolls && <p className="px-5 py-1 text-[12px] text-mute max-md:hidden">Scroll for more issues</p>}
    </>
  );
}

type EntryProps = {
  readonly readAt: number;
  readonly issue: Issue;
  readonly isSelected: boolean;
  readonly onOpen: () => void;
};

function Entry({ issue, readAt, isSelected, onOpen }: EntryProps): ReactNode {
  const { id, trouble, severity, note, locks } = issue;
  const since = Math.min(issue.since, readAt - (issue.waiting?.longestMs ?? 0));
  const { word } = getIssueLook(issue);
  return (
    <li className="snap-start">
      <button
        type="button"
        data-cause={id}
        aria-current={isSelected ? "true" : undefined}
        onClick={onOpen}
        className={clsx(
          "grid min-h-14 w-full grid-cols-[minmax(0,1fr)_auto] content-center gap-x-3 border-l-4 px-4 py-1.5 text-left text-[13px] -outline-offset-2 hover:bg-hover",
          severity === "critical" ? "border-bad" : "border-risk",
          isSelected && "md:bg-hover",
        )}
      >
        <span className="flex items-center gap-1.5 font-semibold text-[14px]">
          {capitalize(word)}
          <span className="sr-only">, {severity}</span>
        </span>{" "}
        <span
          title="Since it was first seen, or since its longest wait began"
          className="text-mute before:content-['for_']"
        >
          <Age since={since} isLowerBound />
        </span>{" "}
        <span className="col-span-full flex items-baseline gap-2 whitespace-nowrap">
          <span className={clsx("truncate", trouble === null && "font-mono")}>
            {trouble === null ? nameSubject(issue) : <NodeText>{nameSubject(issue)}</NodeText>}
          </span>{" "}
          {/* Without a quorum, the state line counts the locks, including those that have expired since. */}
          {trouble !== null && issue.kind !== "no_quorum" && locks > 0 && (
            <span className="text-mute">affects {countOf(locks, "lock")}</span>
          )}
          {describeImpact(issue) !== null && (
            <span className="text-mute">
              {issue.waiting?.count.toLocaleString("en-US")} waiting{locks > 1 && " in total"}
            </span>
          )}
        </span>
        {note !== undefined && (
          <span className="col-span-full flex items-center gap-1.5 text-mute">
            <StickyNote aria-hidden className="size-3.5 shrink-0" />
            <span className="truncate">{note}</span>
          </span>
        )}
      </button>
    </li>
  );
}
