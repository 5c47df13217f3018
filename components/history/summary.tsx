import { type ReactNode, useState } from "react";
import type { History } from "@/lib/contract";
import { NodeText } from "../nodes/node-text";
import { Button } from "../ui/button";
import { CopyButton } from "../ui/copy-button";

/** More would push the events below the fold. */
const FIRST_ITEMS = 3;

/** What happened, as a list. It is copied as text for a ticket. */
export function Summary({ history }: { readonly history: History }): ReactNode {
  const { summary, summaryItems: items = [summary], from, to } = history;
  const [isExpanded, setIsExpanded] = useState(false);
  const formatForTicket = (): string => {
    const link = new URL(window.location.href);
    // The link must show the same tomorrow, when "last night" is another one.
    link.searchParams.delete("range");
    link.searchParams.set("from", new Date(from).toISOString());
    link.searchParams.set("to", new Date(to).toISOString());
    return `${summary}\n${link}`;
  };
  return (
    <section
      aria-label="Summary"
      className="flex flex-wrap items-end justify-end gap-x-2 gap-y-1 border-line border-t px-4 py-2"
    >
      <ul className="wrap-anywhere min-w-64 flex-1 list-disc self-center pl-4 text-[13px] leading-5 marker:text-mute">
        {(isExpanded ? items : items.slice(0, FIRST_ITEMS)).map((item, index) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: two outages in one minute can read the same
          <li key={index}>
            <NodeText>{item}</NodeText>
          </li>
        ))}
      </ul>
      {items.length > FIRST_ITEMS && (
        <Button look="quiet" size="small" aria-expanded={isExpanded} onClick={() => setIsExpanded(!isExpanded)}>
          {isExpanded ? "Show fewer" : `Show ${items.length - FIRST_ITEMS} more`}
        </Button>
      )}
      <CopyButton text={formatForTicket} what="summary">
        Copy summary
      </CopyButton>
    </section>
  );
}
