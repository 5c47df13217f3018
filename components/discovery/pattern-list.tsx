import { type ReactNode, useState } from "react";
import { countOf, getLockPath, type Rule, readableKey } from "@/lib/contract";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { markPatterns } from "../rules/mark-pattern";
import { Button } from "../ui/button";
import { Link } from "../ui/link";
import { ResourceName } from "../ui/resource-name";
import { useAct } from "../ui/use-act";
import type { PatternRow } from "./pattern-rows";

type Props = { readonly rows: readonly PatternRow[]; readonly moreGroups: number };

/** Confirms or hides the selected patterns in one step. */
export function PatternList({ rows, moreGroups }: Props): ReactNode {
  // Once the user has chosen, new evidence must neither change the selection nor move rows under the pointer.
  const [own, setOwn] = useState<{ readonly order: readonly string[]; readonly chosen: readonly string[] } | null>(
    null,
  );
  const placeOf = ({ pattern }: PatternRow): number =>
    (own?.order.indexOf(pattern) ?? -1) + 1 || Number.MAX_SAFE_INTEGER;
  const shown = rows.toSorted((a, b) => placeOf(a) - placeOf(b));
  const order = shown.map(({ pattern }) => pattern);
  const selected = shown.filter(({ pattern, likelihood }) => own?.chosen.includes(pattern) ?? likelihood === "likely");
  const chosen = [...new Set(selected.map(({ pattern }) => pattern))];
  // Likely locks are preselected only to be confirmed. To be hidden, a family must have been ticked by the user.
  const [ticked, setTicked] = useState<readonly string[]>([]);
  const hidden = chosen.filter((pattern) => ticked.includes(pattern));
  const choose = (patterns: readonly string[]): void => setOwn({ order, chosen: patterns });
  const { isBusy, act } = useAct();
  const blocked = useBlockedReason(null, "admin") ?? (isBusy ? "checking the families" : null);
  const reason = blocked ?? (chosen.length === 0 ? "select a family" : null);
  const hideReason = reason ?? (hidden.length === 0 ? "select the families to hide yourself" : null);
  const mark = (patterns: readonly string[], kind: Rule["kind"]): void => {
    choose(chosen);
    act(() => markPatterns(patterns, kind));
  };
  const data = shown.filter(({ likelihood }) => likelihood === "data");
  const others = shown.filter(({ likelihood }) => likelihood !== "data");
  const toItem = (group: PatternRow): ReactNode => (
    <Pattern
      key={group.id}
      group={group}
      isChosen={chosen.includes(group.pattern)}
      onChoose={(isOn) => {
        if (isOn) setTicked([...ticked, group.pattern]);
        choose(isOn ? [...chosen, group.pattern] : chosen.filter((each) => each !== group.pattern));
      }}
    />
  );
  return (
    <>
      <ul aria-label="Families" className="mt-1 divide-y divide-line">
        {others.map(toItem)}
      </ul>
      {data.length > 0 && (
        <details>
          <summary className="cursor-pointer py-2 text-mute">Probably data: {countOf(data.length, "family")}</summary>
          <ul aria-label="Probably data" className="divide-y divide-line">
            {data.map(toItem)}
          </ul>
        </details>
      )}
      {moreGroups > 0 && <p className="pb-2 text-mute">{countOf(moreGroups, "less likely family")} not shown</p>}
      <div className="sticky bottom-0 -mb-2 flex flex-wrap items-center gap-2 border-line border-t bg-panel py-2">
        <Button look="primary" disabledReason={reason} onClick={() => mark(chosen, "locks")}>
          Confirm {countOf(chosen.length, "family")}
        </Button>
        <Button disabledReason={hideReason} onClick={() => mark(hidden, "not_locks")}>
          Mark as not locks{hidden.length > 0 && `: ${countOf(hidden.length, "family")}`}
        </Button>
        {chosen.length > 0 && (
          <Button look="quiet" className="max-sm:hidden" onClick={() => choose([])}>
            Clear
          </Button>
        )}
        <span role="status" className="text-mute">
          {isBusy && "Checking which keys match…"}
        </span>
      </div>
    </>
  );
}

type PatternProps = {
  readonly group: PatternRow;
  readonly isChosen: boolean;
  readonly onChoose: (isOn: boolean) => void;
};

function Pattern({ group, isChosen, onChoose }: PatternProps): ReactNode {
  const { pattern, summary, evidence, examples } = group;
  return (
    <li className="grid gap-x-4 gap-y-0.5 py-2 md:grid-cols-[2fr_3fr]">
      <div className="min-w-0">
        <label className="flex min-h-6 cursor-pointer items-center gap-2.5">
          <input
            type="checkbox"
            aria-label={`Select ${readableKey(pattern)}`}
            className="size-4 shrink-0 accent-accent"
            checked={isChosen}
            onChange={({ target }) => onChoose(target.checked)}
          />
          <span className="line-clamp-3 wrap-anywhere font-semibold">
            <ResourceName name={pattern} />
          </span>
        </label>
        <p className="pl-6.5 text-[13px] text-mute">{summary}</p>
      </div>
      <div className="min-w-0 max-md:pl-6.5">
        <p>
          {evidence.map(({ text, isWarning }, index) => (
            <span key={text}>
              {index > 0 && " · "}
              {isWarning ? <b className="text-risk">{text}</b> : text}
            </span>
          ))}
        </p>
        <p className="flex flex-wrap gap-x-3 text-[13px] text-mute">
          {examples.map(({ id, resource, sign }) => (
            <Link
              key={id}
              href={getLockPath(id)}
              prefetch={false}
              className={`min-h-6 min-w-6 max-w-full truncate leading-6 underline underline-offset-4 ${sign === null ? "" : "text-risk"}`}
            >
              <ResourceName name={resource} />
            </Link>
          ))}
        </p>
      </div>
    </li>
  );
}
