import { type ReactNode, useState } from "react";
import { Button } from "./button";

const PAGE_SIZE = 50;

type Props<Item> = {
  readonly items: readonly Item[];
  /** Plural name of the items, for screen readers. */
  readonly what: string;
  readonly children: (page: readonly Item[]) => ReactNode;
};

/** Renders one page of a list. A new `key` returns to the first page. */
export function Paged<Item>({ items, what, children }: Props<Item>) {
  const [wanted, setWanted] = useState(0);
  const last = Math.max(0, Math.ceil(items.length / PAGE_SIZE) - 1);
  const page = Math.min(wanted, last);
  const start = page * PAGE_SIZE;
  const shown = items.slice(start, start + PAGE_SIZE);
  const [from, to, total] = [start + 1, start + shown.length, items.length].map((n) => n.toLocaleString("en-US"));
  return (
    <>
      {children(shown)}
      {last > 0 && (
        <nav aria-label={`More ${what}`} className="flex items-center gap-2 border-line border-t px-2.5 py-2">
          <span className="mr-auto text-[13px] text-mute">{`${from}–${to} of ${total}`}</span>
          <Button size="small" disabledReason={page === 0 ? "first page" : null} onClick={() => setWanted(page - 1)}>
            Previous
          </Button>
          <Button size="small" disabledReason={page === last ? "last page" : null} onClick={() => setWanted(page + 1)}>
            Next
          </Button>
        </nav>
      )}
    </>
  );
}
