import { CircleDashed, Search, X } from "lucide-react";
import { type ReactNode, useRef } from "react";
import {
  FOLDING_PRESETS,
  mayLackLocks,
  nameNode,
  PRESETS,
  type Preset,
  type Scan,
  SLOW_SCAN_GAPS,
} from "@/lib/contract";
import { type LockPage, presetCounts, QUALIFIERS, useCluster } from "@/lib/web";
import { NodeText } from "../../nodes/node-text";
import { badgeLook } from "../../ui/badge";
import { inputLook } from "../../ui/field";
import { ShortName } from "../../ui/short-name";
import { useDocumentEvent } from "../../ui/use-document-event";
import { isTyping } from "./use-row-keys";

/** Below the limit of the API, because the preset adds a word. */
export const SEARCH_MAX = 400;

type SearchProps = {
  readonly value: string;
  readonly onChange: (value: string) => void;
  readonly onEnter?: () => void;
};

export function SearchBox({ value, onChange, onEnter }: SearchProps) {
  const input = useRef<HTMLInputElement>(null);
  useDocumentEvent("keydown", (event) => {
    if (event.key !== "/" || isTyping(event)) return;
    event.preventDefault();
    input.current?.focus();
  });
  return (
    <search className="relative min-w-0 flex-1 basis-72">
      <Search aria-hidden className="pointer-events-none absolute top-2.5 left-3 size-4 text-mute" />
      <input
        ref={input}
        type="search"
        aria-label="Search locks"
        aria-keyshortcuts="/"
        list="search-words"
        value={value}
        onChange={(event) => onChange(event.target.value)}
        onKeyDown={({ key, nativeEvent }) => {
          if (key === "Enter" && !nativeEvent.isComposing) onEnter?.();
        }}
        placeholder="Name, or lock:import:* -test is:stuck"
        maxLength={SEARCH_MAX}
        autoComplete="off"
        spellCheck={false}
        className={inputLook("pl-9 placeholder:font-sans font-mono text-[13px]")}
      />
      <datalist id="search-words">
        {QUALIFIERS.map(({ example, meaning }) => (
          <option key={example} value={example} label={meaning} />
        ))}
      </datalist>
    </search>
  );
}

const LABELS: Readonly<Record<Preset, string>> = {
  all: "All",
  confirmed: "Confirmed",
  possible: "Possible",
  problems: "With issues",
  "no-expiry": "No TTL",
  leftover: "Leftover",
};

export const FILTER_CHIP: string = badgeLook(
  "plain",
  "aria-pressed:border-ink aria-pressed:bg-ink aria-pressed:text-panel bg-track font-semibold min-h-7 px-2 text-[12px] hover:bg-hover sm:px-3 sm:text-[12.5px]",
);

type ChipsProps = {
  readonly chosen: Preset;
  readonly page: LockPage;
  /** The number of folded keys, which no count includes. */
  readonly folded: number;
  /** The counts ignore a search, so they are not shown beside one. */
  readonly isSearched: boolean;
  readonly onChoose: (preset: Preset) => void;
  readonly children?: ReactNode;
};

export function FamilyChip({
  family,
  onRemove,
}: {
  readonly family: string;
  readonly onRemove: () => void;
}): ReactNode {
  return (
    <button
      type="button"
      aria-label={`Remove filter: family ${family}`}
      onClick={onRemove}
      className={`${FILTER_CHIP} max-w-[min(100%,28rem)] border-ink! text-ink!`}
    >
      family <ShortName name={family} /> <X aria-hidden className="size-3.5 shrink-0" />
    </button>
  );
}

export function PresetChips({ chosen, page, folded, isSearched, onChoose, children }: ChipsProps) {
  const count = (preset: Preset): number => countRows(preset, page) - (FOLDING_PRESETS.includes(preset) ? folded : 0);
  const presets = PRESETS.filter(
    (preset) =>
      preset === "all" || preset === chosen || (count(preset) > 0 && (preset !== "confirmed" || count("possible") > 0)),
  );
  return (
    // A chip that comes and goes must not add a line, which would move the rows.
    <fieldset className="-m-1 flex min-w-0 gap-1 overflow-x-auto whitespace-nowrap p-1 *:shrink-0 sm:gap-1.5">
      <legend className="sr-only">Filter</legend>
      {children}
      {presets.map((preset) => (
        <button
          key={preset}
          type="button"
          aria-pressed={preset === chosen}
          onClick={() => onChoose(preset)}
          className={FILTER_CHIP}
        >
          {isSearched ? LABELS[preset] : `${LABELS[preset]} ${count(preset).toLocaleString("en-US")}`}
        </button>
      ))}
    </fieldset>
  );
}

/** The number of rows that a filter lists, with possible locks. */
function countRows(preset: Preset, page: LockPage): number {
  const count = presetCounts(page)[preset];
  if (preset === "all") return count + (page.freeWithIssues ?? 0);
  return preset === "no-expiry" ? count + (page.possibleNoExpiry ?? 0) : count;
}

/** Why the list may be incomplete; nothing if it is not. @param omitsDown the page already says why nodes are down */
export function ScanStatus({ scan, omitsDown }: { readonly scan: Scan; readonly omitsDown?: boolean }) {
  const cluster = useCluster().data;
  const name = (id: string): string => (cluster ? nameNode(id, cluster) : id);
  const reasons = reasonsOf({
    ...scan,
    nodes: scan.nodes.filter(({ problem }) => !omitsDown || problem !== "unreachable"),
  });
  const isComplete = !mayLackLocks(scan, SLOW_SCAN_GAPS) && reasonsOf(scan).length === 0;
  if (isComplete && !mayLackLocks(scan)) return null;
  return (
    <p className={`flex min-w-0 items-start gap-1.5 text-[13px] ${isComplete ? "text-mute" : "text-risk"}`}>
      <CircleDashed aria-hidden className="mt-0.5 size-4 shrink-0" />
      <span className="wrap-anywhere">
        {describeScan(scan)}
        <NodeText>{reasons.map(([reason, nodes]) => ` · ${nodes.map(name).join(", ")}: ${reason}`).join("")}</NodeText>
        {scan.unjudged === undefined || scan.failure ? "" : ` · ${scan.unjudged.toLocaleString("en-US")} locks pending`}
      </span>
    </p>
  );
}

function describeScan(scan: Scan): string {
  const { complete, n, nodes, gaps } = scan;
  if (complete === n && nodes.some(({ problem }) => problem != null)) return "Some keys were not scanned";
  if (complete === n && gaps?.includes("new_names")) return "New locks may be missing";
  if (complete === n && gaps?.includes("new_families")) return "New families may be missing";
  if (complete === n) return n === 1 ? "Scan complete" : `All ${n} nodes scanned`;
  return `${n === 1 ? "Scan incomplete" : `${complete} of ${n} nodes scanned`}${mayLackLocks(scan, ["unreachable_minority"]) ? ", so locks may be missing" : ""}`;
}

/** Why nodes are not read completely, with the nodes grouped by reason. */
function reasonsOf(scan: Scan): readonly (readonly [reason: string, nodes: readonly string[]])[] {
  const unread = scan.nodes.filter(({ state, problem }) => state !== "complete" || problem != null);
  const byReason = Map.groupBy(
    unread,
    ({ state, reason }) => reason ?? (state === "running" ? "scanning" : "not scanned"),
  );
  return Array.from(byReason, ([reason, own]) => [reason, own.map(({ node }) => node)]);
}
