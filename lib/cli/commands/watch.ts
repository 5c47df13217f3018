import { once } from "node:events";
import { formatLockStatus, type LockState, noteRenewing, resourceOfId } from "@/lib/contract";
import { type Command, EXIT, type Output } from "../command";
import { findHistoryTerms, READING_LIMITS, referToConsole } from "../observation";
import { formatName } from "../resource";
import { plain } from "../text";
import { holderText, nodesText, readingDone, readSearchOptions, reportGaps, SEARCH_OPTIONS } from "./list";

const CHECK_INTERVAL_MS = 1000;

export const watch: Command = {
  isRead: true,
  takes: "[SEARCH…]",
  summary: "Print lock changes until Ctrl-C. SEARCH is the same as for list.",
  options: SEARCH_OPTIONS,
  readsAll: true,
  async run({ words, values, output, signal }, session) {
    const { inventory } = session;
    const search = { q: words.join(" "), ...readSearchOptions(values) };
    const terms = findHistoryTerms(`${search.q} ${search.exclude ?? ""}`);
    await readingDone(session, output, signal);
    const all = { sort: "resource", offset: 0, limit: Number.MAX_SAFE_INTEGER, watch: [] };
    const feed = inventory.follow({ ...all, ...search, reader: session.context.caller.person });
    const { locks } = feed.first();
    if (terms.length > 0) {
      output.note(`Incomplete for ${plain(terms.join(", "))}. ${READING_LIMITS}`);
      output.note(referToConsole(`/locks?${new URLSearchParams(search)}`));
    } else output.note(`${locks.length} ${locks.length === 1 ? "lock" : "locks"} now.`);
    output.note("Watching for changes. Press Ctrl-C to stop.");
    let hasGaps = reportGaps(session, output);
    const printChanges = (): void => {
      const difference = feed.next();
      if (difference === null) return;
      for (const lock of difference.changed) printChange(output, lock);
      for (const id of difference.removed) printGone(output, { id, readAt: difference.readAt });
    };
    const unsubscribe = inventory.subscribe(printChanges);
    // No key changes when a lock grows old enough to match, or when a node without locks fails.
    const timer = setInterval(() => {
      printChanges();
      if (hasGaps === !session.cluster().reading.complete) return;
      hasGaps = reportGaps(session, output);
      if (!hasGaps) output.note("All nodes are readable again.");
    }, CHECK_INTERVAL_MS);
    if (!signal.aborted) await once(signal, "abort");
    clearInterval(timer);
    unsubscribe();
    return hasGaps || terms.length > 0 ? EXIT.unknown : EXIT.done;
  },
};

function printChange(output: Output, lock: LockState): void {
  const { readAt, resource } = lock;
  const words = [formatLockStatus(lock), formatName(resource), nodesText(lock), plain(holderText(lock))];
  output.answer(lock, () => output.print([clock(readAt), ...words, noteRenewing(lock) ?? []].flat().join("  ")));
}

/** A lock that left the list is free, or no longer fits the search. */
function printGone(output: Output, { id, readAt }: { readonly id: string; readonly readAt: number }): void {
  const show = () => output.print(`${clock(readAt)}  gone  ${formatName(resourceOfId(id) ?? id)}`);
  output.answer({ id, readAt, removed: true }, show);
}

function clock(epochMs: number): string {
  return new Date(epochMs).toISOString().slice(11, 23);
}
