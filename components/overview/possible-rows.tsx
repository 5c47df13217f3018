import { type ReactNode, useState } from "react";
import { countOf, getLockPath, type ReviewGroup, type ReviewSign, readableKey } from "@/lib/contract";
import { useStableOrder } from "@/lib/web";
import { REVIEW_PATH } from "../locks/possible-locks";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { markPatterns } from "../rules/mark-pattern";
import { MarkButtons } from "../rules/rule-buttons";
import { Button } from "../ui/button";
import { PanelLink } from "../ui/panel";
import { useAct } from "../ui/use-act";
import { isCandidate } from "./candidates";
import { WatchedLockRow } from "./family-locks";
import { ExpandButton, FamilyName } from "./family-row";

const ROWS_MAX = 8;
const EXAMPLES_MAX = 3;

const SIGNS: Readonly<Record<ReviewSign, string>> = {
  accessed: "Another client keeps accessing it, and may be waiting.",
  renewed_long: "Renewed for minutes without a release. Its holder may be hung.",
  expiring: "Keeps expiring and being taken again. Its TTL may be too short.",
  held_long: "Held for longer than expected. If it is a lock, it may be stuck.",
};

type Props = { readonly groups: readonly ReviewGroup[] };

/** The likeliest patterns of possible locks, each with its evidence and two answers. Probable data is left to the review. */
export function PossibleRows({ groups }: Props): ReactNode {
  const shown = groups.filter(isCandidate).slice(0, ROWS_MAX);
  const { ordered, listeners } = useStableOrder(shown.map((group) => ({ ...group, id: group.pattern })));
  const likely = shown.flatMap(({ pattern, likelihood }) => (likelihood === "likely" ? pattern : []));
  const { isBusy, act } = useAct();
  const blocked = useBlockedReason(null, "admin") ?? (isBusy ? "checking the families" : null);
  if (shown.length === 0) return null;
  return (
    <section
      aria-label="Possible locks"
      className="min-w-0 overflow-clip rounded-xl border border-line bg-panel"
      {...listeners}
    >
      <div className="flex min-h-10 flex-wrap items-center gap-x-4 px-4 py-1">
        <h2 className="mr-auto font-medium text-[12.5px] text-mute">
          Possible locks · no alerts until you confirm them
        </h2>
        <PanelLink href={REVIEW_PATH}>Review all</PanelLink>
        {likely.length > 1 && (
          <Button size="small" disabledReason={blocked} onClick={() => act(() => markPatterns(likely, "locks"))}>
            Confirm {likely.length} likely families
            <span className="sr-only">: {likely.map(readableKey).join(", ")}</span>
          </Button>
        )}
      </div>
      <table className="block">
        {ordered.map((group) => (
          <Group key={group.id} group={group} />
        ))}
      </table>
    </section>
  );
}

function Group({ group }: { readonly group: ReviewGroup }): ReactNode {
  const { pattern, keys, likelihood, evidence, examples } = group;
  const [expanded, setExpanded] = useState<readonly string[] | null>(null);
  const suspect = examples.find(({ sign }) => sign !== null);
  const facts = [likelihood === "likely" ? "Likely locks" : "May be locks", countOf(keys, "key")];
  const text = [...facts, ...evidence.flatMap((each) => (each.kind in SIGNS ? [] : each.text))].join(" · ");
  const toggle = (): void => setExpanded(expanded ? null : examples.slice(0, EXAMPLES_MAX).map(({ id }) => id));
  return (
    <tbody className="block border-line border-t">
      <tr className="relative grid min-h-11 grid-cols-1 items-center gap-x-3 px-4 py-1 text-[13px] md:grid-cols-[minmax(0,2fr)_minmax(0,3fr)_auto]">
        <th scope="row" className="flex min-w-0 items-center gap-2 font-normal">
          <ExpandButton name={pattern} isExpanded={expanded !== null} onToggle={toggle} />
          <FamilyName name={pattern} />
        </th>
        <td className="relative min-w-0">
          <p title={text} className="text-mute md:truncate">
            {text}
          </p>
          {suspect?.sign && (
            <p className="wrap-anywhere text-risk">
              <PanelLink href={getLockPath(suspect.id)}>{readableKey(suspect.resource)}</PanelLink>{" "}
              {SIGNS[suspect.sign]}
            </p>
          )}
        </td>
        <td className="relative">
          <MarkButtons pattern={pattern} />
        </td>
      </tr>
      {expanded?.map((id) => (
        <WatchedLockRow key={id} id={id} />
      ))}
    </tbody>
  );
}
