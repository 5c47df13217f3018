import type { ReactNode } from "react";
import { ALL_KEYS, getLockPath, HASHED_NAME_PREFIX, type HistoryEvent, resourceIdOf } from "@/lib/contract";
import { useAction, useServerTime } from "@/lib/web";
import { UndoButton } from "../locks/actions/undo";
import { Button } from "../ui/button";
import { ClockTime } from "../ui/clock-time";
import { Link } from "../ui/link";
import { PanelWaiting } from "../ui/panel";
import { TextWithDurations } from "../ui/time-left";
import { type AuditField, listAuditFields, listRestorable } from "./audit-fields";
import { useEventFilter } from "./use-event-filter";

type Props = { readonly event: Extract<HistoryEvent, { readonly kind: "action" }> };

/** How long a console keeps a removed value. */
const UNDO_MS = 3_600_000;

/** What was requested, and what each node replied. */
export function ActionDetails({ event }: Props) {
  const { id, at, action, target, subject: lock = target, actor } = event;
  const { setFilter } = useEventFilter();
  const state = useAction(id);
  const isRecent = useServerTime((now) => now !== null && now - at < UNDO_MS);
  if (state.kind !== "ready") return <PanelWaiting state={state} what="action" />;
  const { entry, intent } = state.data ?? {};
  const request = listAuditFields(intent?.details);
  const requested = new Set(request.map((field) => JSON.stringify(field)));
  const result = listAuditFields(entry?.phase === "outcome" ? entry.details : null);
  const isHashed = ["lock.value_read", "lock.traced"].includes(action) && target.startsWith(HASHED_NAME_PREFIX);
  const isLock = action.startsWith("lock.") && !isHashed && !(action === "lock.traced" && target === ALL_KEYS);
  return (
    <>
      <div className="grid gap-3 md:grid-cols-2">
        <DetailsList title="Request" fields={request} />
        <DetailsList title="Result" fields={result.filter((field) => !requested.has(JSON.stringify(field)))} />
      </div>
      <p className="flex flex-wrap items-center gap-x-4 gap-y-2 text-[13px] text-mute">
        {isRecent && action !== "lock.restored" && (
          <UndoButton size="small" items={listRestorable(target, entry?.details)} />
        )}
        {isLock && (
          <Link href={getLockPath(resourceIdOf(lock))} prefetch={false} className="text-accent underline">
            View lock
          </Link>
        )}
        {isLock && (
          <Button size="small" onClick={() => setFilter({ resource: lock })}>
            Filter by lock
          </Button>
        )}
        <Button size="small" onClick={() => setFilter({ actor })}>
          Filter by {actor}
        </Button>
        <span>
          Correlation ID <code>{id}</code>
        </span>
      </p>
    </>
  );
}

function DetailsList({ title, fields }: { readonly title: string; readonly fields: readonly AuditField[] }): ReactNode {
  if (fields.length === 0) return null;
  return (
    <div className="min-w-0">
      <p className="font-semibold text-[13px]">{title}</p>
      <dl className="mt-1 grid gap-x-4 gap-y-0.5 text-[13px] sm:grid-cols-[max-content_minmax(0,1fr)]">
        {fields.map((field) => (
          <div key={field.label} className="contents">
            <dt className="text-mute">{field.label}</dt>
            <dd className="min-w-0 whitespace-pre-line max-sm:mb-1">
              {field.kind === "time" ? (
                <ClockTime at={field.at} />
              ) : (
                <TextWithDurations>{field.lines.join("\n")}</TextWithDurations>
              )}
            </dd>
          </div>
        ))}
      </dl>
    </div>
  );
}
