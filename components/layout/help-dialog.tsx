import { CircleQuestionMark } from "lucide-react";
import type { ReactNode } from "react";
import { LOCK_STATUS_TABLE, LOCK_STATUSES } from "@/lib/contract";
import { QUALIFIERS, useIsSingleNode } from "@/lib/web";
import { STATUS_LOOKS } from "../clients/client-status";
import { LOCK_STATUS_LOOKS, SINGLE_NODE_MEANINGS } from "../locks/verdicts";
import { Dialog } from "../ui/dialog";
import { openOverlay } from "../ui/overlay";

const KEYS = [
  { keys: "Ctrl K, ⌘ K", does: "Search pages, locks, clients, nodes and actions" },
  { keys: "↑  ↓", does: "Select an issue (Overview)" },
  { keys: "/", does: "Search (Locks)" },
  { keys: "j  k", does: "Next or previous row" },
  { keys: "x", does: "Select the focused lock" },
  { keys: "Enter", does: "Open the focused lock" },
  { keys: "Esc", does: "Close a dialog or exit the wallboard" },
  { keys: "?", does: "Open help" },
] as const;

export function HelpButton() {
  return (
    <button
      type="button"
      aria-label="Help: shortcuts, search filters, statuses"
      title="Help (?)"
      onClick={() => openOverlay(<HelpDialog />)}
      className="grid size-8 place-items-center rounded-lg text-mute hover:bg-hover hover:text-ink"
    >
      <CircleQuestionMark aria-hidden className="size-4" />
    </button>
  );
}

export function HelpDialog(): ReactNode {
  return (
    <Dialog isWide title="Help" description="Statuses, search filters and shortcuts. No shortcut changes a lock.">
      <div className="grid gap-5 pb-5">
        <LockStatuses />
        <Section
          title="Client status"
          rows={Object.entries(STATUS_LOOKS).map(([status, { meaning }]) => [status, meaning])}
        />
        <Section title="Search filters" rows={QUALIFIERS.map(({ example, meaning }) => [example, meaning])} />
        <Section title="Shortcuts" rows={KEYS.map(({ keys, does }) => [keys, does])} />
      </div>
    </Dialog>
  );
}

function LockStatuses(): ReactNode {
  const isSingleNode = useIsSingleNode();
  const statuses = LOCK_STATUSES.filter((status) => !isSingleNode || (status !== "split" && status !== "leftover"));
  return (
    <table aria-label="Lock status" className="text-left text-[13px]">
      <thead className="text-mute">
        <tr className="*:pb-1 *:font-semibold">
          <th scope="col" className="sm:w-40">
            Lock status
          </th>
          <th scope="col">Meaning</th>
          <th scope="col">What to do</th>
        </tr>
      </thead>
      <tbody>
        {statuses.map((status) => {
          const { label, meaning, action } = LOCK_STATUS_TABLE[status];
          return (
            <tr key={status} className="border-line border-t align-top *:py-1 *:not-last:pr-3">
              <th scope="row" className={`font-semibold ${LOCK_STATUS_LOOKS[status].text}`}>
                {label}
              </th>
              <td>{(isSingleNode && SINGLE_NODE_MEANINGS[status]) || meaning}</td>
              <td>{action}</td>
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}

type SectionProps = { readonly title: string; readonly rows: readonly (readonly [string, string])[] };

function Section({ title, rows }: SectionProps) {
  return (
    <section>
      <h3 className="mb-1 font-semibold text-[13px] text-mute">{title}</h3>
      <dl className="grid grid-cols-[9rem_1fr] gap-x-4 gap-y-1">
        {rows.map(([term, meaning]) => (
          <div key={term} className="contents">
            <dt className="whitespace-pre font-mono text-[13px]">{term}</dt>
            <dd className="first-letter:uppercase">{meaning}</dd>
          </div>
        ))}
      </dl>
    </section>
  );
}
