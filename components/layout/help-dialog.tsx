import { CircleQuestionMark } from "lucide-react";
import { VERDICTS } from "@/lib/contract";
import { QUALIFIERS, useIsSingleNode } from "@/lib/web";
import { STATUS_LOOKS } from "../clients/client-status";
import { LOCK_STATUS_LOOKS, SINGLE_NODE_MEANINGS, VERDICT_LOOKS } from "../locks/verdicts";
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

export function HelpDialog() {
  const isSingleNode = useIsSingleNode();
  const verdicts = VERDICTS.flatMap((kind): [string, string][] => {
    const meaning = isSingleNode ? SINGLE_NODE_MEANINGS[kind] : VERDICT_LOOKS[kind].meaning;
    return meaning === undefined ? [] : [[VERDICT_LOOKS[kind].word, meaning]];
  });
  const statuses = Object.entries(LOCK_STATUS_LOOKS)
    .filter(([status]) => !(status in VERDICT_LOOKS))
    .map(([, { word, meaning }]) => [word, meaning] as const);
  return (
    <Dialog title="Help" description="Shortcuts are off while typing. They never change a lock.">
      <div className="grid gap-5 pb-5">
        <Section title="Shortcuts" rows={KEYS.map(({ keys, does }) => [keys, does])} />
        <Section title="Search filters" rows={QUALIFIERS.map(({ example, meaning }) => [example, meaning])} />
        <Section title="Lock status" rows={[...verdicts, ...statuses]} />
        <Section
          title="Client status"
          rows={Object.entries(STATUS_LOOKS).map(([status, { meaning }]) => [status, meaning])}
        />
      </div>
    </Dialog>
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
