import type { AuditEntry } from "@/lib/contract";
import { useAudit } from "@/lib/web";
import { describeAction, describeTarget } from "../history/action-words";
import { TimeAgo } from "../ui/clock-time";
import { Panel, PanelLink, PanelWaiting } from "../ui/panel";

const SHOWN_MAX = 4;

export function RecentActions() {
  const state = useAudit();
  return (
    <Panel title="Recent actions" aside={<PanelLink href="/history?range=7d&kind=action">All actions</PanelLink>}>
      {state.kind === "ready" ? <Latest entries={state.data.entries} /> : <PanelWaiting state={state} what="actions" />}
    </Panel>
  );
}

function Latest({ entries }: { readonly entries: readonly AuditEntry[] }) {
  if (entries.length === 0) return <p className="text-mute">No actions yet</p>;
  return (
    <ol className="divide-y divide-line">
      {entries.slice(0, SHOWN_MAX).map((entry) => (
        <Action key={entry.id} entry={entry} />
      ))}
    </ol>
  );
}

function Action({ entry }: { readonly entry: AuditEntry }) {
  return (
    <li className="flex items-baseline gap-x-3 py-1.5">
      <span className="wrap-anywhere line-clamp-3 min-w-0 grow">
        <code className="mr-1 font-semibold">{describeTarget(entry.action, entry.target, countResources(entry))}</code>{" "}
        <span className={entry.phase === "intent" ? "text-risk" : undefined}>{describeAction(entry)}</span>
        {entry.reason !== null && <span className="block text-[13px] text-mute">“{entry.reason}”</span>}
      </span>
      <span className="shrink-0 text-[13px] text-mute">
        <TimeAgo at={entry.at} />
      </span>
    </li>
  );
}

function countResources({ details }: AuditEntry): number {
  const resources = typeof details === "object" && details !== null && "resources" in details && details.resources;
  return Array.isArray(resources) ? resources.length : 1;
}
