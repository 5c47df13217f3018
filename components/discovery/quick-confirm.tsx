import type { ReactNode } from "react";
import { countOf, REVIEW_SIGNS, type ReviewGroup, readableKey } from "@/lib/contract";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { markPatterns } from "../rules/mark-pattern";
import { Button } from "../ui/button";
import { ResourceName } from "../ui/resource-name";
import { useAct } from "../ui/use-act";

const LIKELY_MAX = 6;
const UNCLEAR_MAX = 3;

type Props = { readonly groups: readonly ReviewGroup[]; readonly isPrimary: boolean };

/** One click confirms the likely patterns together. Each unclear one is a decision of its own, and probable data is not offered. */
export function QuickConfirm({ groups, isPrimary }: Props): ReactNode {
  const likely = groups.filter(({ likelihood }) => likelihood === "likely").slice(0, LIKELY_MAX);
  const unclear = groups.filter(({ likelihood }) => likelihood === "unclear").slice(0, UNCLEAR_MAX);
  return (
    <div className="w-full empty:hidden">
      {likely.length > 0 && <Offer groups={likely} isPrimary={isPrimary} />}
      {unclear.map((group) => (
        <Offer key={group.pattern} groups={[group]} isPrimary={false} />
      ))}
    </div>
  );
}

function Offer({ groups, isPrimary }: Props): ReactNode {
  const { isBusy, act } = useAct();
  const blocked = useBlockedReason(null, "admin") ?? (isBusy ? "checking the patterns" : null);
  const patterns = groups.map(({ pattern }) => pattern);
  return (
    <div className="flex flex-wrap items-center gap-x-4 gap-y-1.5 border-line border-t py-2">
      <div className="wrap-anywhere grid min-w-0 grow basis-64 gap-1">
        {groups.map(({ pattern, likelihood, evidence }) => (
          <p key={pattern} className="line-clamp-4">
            <b className="mr-1 font-semibold">
              <ResourceName name={pattern} />
            </b>{" "}
            <span className="text-[13px] text-mute">
              {likelihood === "likely" ? "Likely locks" : "May be locks"}
              {/* The notice names the locks that have a sign. */}
              {evidence.map(({ kind, text }) => (REVIEW_SIGNS.some((sign) => sign === kind) ? "" : ` · ${text}`))}
            </span>
          </p>
        ))}
      </div>
      <Button
        look={isPrimary ? "primary" : undefined}
        disabledReason={blocked}
        onClick={({ detail: clickCount }) => {
          // The second click of a double-click may hit the row that has moved into this place.
          if (clickCount <= 1) act(() => markPatterns(patterns, "locks"));
        }}
      >
        {patterns.length > 1 ? `Confirm ${countOf(patterns.length, "pattern")} as locks` : "Confirm as locks"}
        <span className="sr-only">: {patterns.map(readableKey).join(", ")}</span>
      </Button>
    </div>
  );
}
