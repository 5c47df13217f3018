import clsx from "clsx";
import { type ReactNode, useEffect, useRef, useState } from "react";
import type { History } from "@/lib/contract";
import { Button } from "../ui/button";
import { CopyButton } from "../ui/copy-button";
import { TextWithDurations } from "../ui/time-left";

/** What happened, as text for a ticket. Long text is collapsed to leave room for the events. */
export function Summary({ history: { summary, from, to } }: { readonly history: History }): ReactNode {
  const paragraph = useRef<HTMLParagraphElement>(null);
  const [isExpanded, setIsExpanded] = useState(false);
  const [isClipped, setIsClipped] = useState(false);
  useEffect(() => {
    const measure = (): void => {
      if (paragraph.current) setIsClipped(paragraph.current.scrollHeight > paragraph.current.clientHeight);
    };
    measure();
    window.addEventListener("resize", measure);
    return () => window.removeEventListener("resize", measure);
  });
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
      className="flex flex-wrap items-center justify-end gap-x-2 gap-y-1 border-line border-b px-4 py-2"
    >
      <p
        ref={paragraph}
        className={clsx(
          "wrap-anywhere min-w-64 flex-1 text-[13px] leading-5",
          !isExpanded && "line-clamp-3 md:line-clamp-2",
        )}
      >
        <TextWithDurations>{summary}</TextWithDurations>
      </p>
      {(isClipped || isExpanded) && (
        <Button look="quiet" size="small" aria-expanded={isExpanded} onClick={() => setIsExpanded(!isExpanded)}>
          {isExpanded ? "Show less" : "Show more"}
        </Button>
      )}
      <CopyButton text={formatForTicket} what="summary">
        Copy summary
      </CopyButton>
    </section>
  );
}
