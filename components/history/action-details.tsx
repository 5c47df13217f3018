import { type HistoryEvent, type HolderClient, readableKey, resourceIdOf } from "@/lib/api/contract";
import { useAction } from "@/lib/web";
import { formatProcess } from "../clients/client-identity";
import { Button } from "../ui/button";
import { ClockTime } from "../ui/clock-time";
import { Link } from "../ui/link";
import { PanelWaiting } from "../ui/panel";
import { useEventFilter } from "./use-event-filter";

type Props = { readonly event: Extract<HistoryEvent, { readonly kind: "action" }> };

/** What was requested, and what each node replied. */
export function ActionDetails({ event: { id, action, target, actor } }: Props) {
  const { setFilter } = useEventFilter();
  const state = useAction(id);
  if (state.kind !== "ready") return <PanelWaiting state={state} what="action" />;
  const { entry, intent } = state.data ?? {};
  const isLock = action.startsWith("lock.");
  return (
    <>
      <div className="grid gap-3 md:grid-cols-2">
        <DetailsList title="Request" details={intent?.details} />
        {entry?.phase === "outcome" && <DetailsList title="Result" details={entry.details} />}
      </div>
      <p className="flex flex-wrap items-center gap-x-4 gap-y-2 text-[13px] text-mute">
        {isLock && (
          <Link href={`/locks/${resourceIdOf(target)}`} prefetch={false} className="text-accent underline">
            View lock
          </Link>
        )}
        {isLock && (
          <Button size="small" onClick={() => setFilter({ resource: target })}>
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

interface NodeAnswer {
  readonly node: string;
}

/** What an action on several locks did to one of them. */
interface LockOutcome {
  readonly resource: string;
  readonly outcome?: string;
  readonly client?: unknown;
}

/** Fields in epoch milliseconds. */
const TIME_FIELDS = ["until", "tokenExpiresAt"];

/** Further fields of an entry, with each node's reply on a line of its own. */
function DetailsList({ title, details }: { readonly title: string; readonly details: unknown }) {
  const fields = Object.entries(isRecord(details) ? details : {});
  if (fields.length === 0) return null;
  return (
    <div className="min-w-0">
      <p className="font-semibold text-[13px] text-mute">{title}</p>
      <dl className="mt-1 grid grid-cols-[max-content_minmax(0,1fr)] gap-x-4 gap-y-0.5 text-[13px]">
        {fields.map(([name, value]) => (
          <div key={name} className="contents">
            <dt className="text-mute">{name}</dt>
            <dd className="min-w-0 break-words font-mono">
              {typeof value === "number" && TIME_FIELDS.includes(name) && !Number.isNaN(new Date(value).getTime()) ? (
                <ClockTime at={value} />
              ) : (
                linesOf(value).map((line) => <p key={line}>{line}</p>)
              )}
            </dd>
          </div>
        ))}
      </dl>
    </div>
  );
}

function linesOf(value: unknown): readonly string[] {
  if (isClient(value)) return [formatClient(value)];
  if (isListOf<NodeAnswer>(value, "node")) return value.map(answerWords);
  if (!isListOf<LockOutcome>(value, "resource")) return [valueWords(value)];
  return value.map(({ resource, outcome, client }) => {
    const line = outcome === undefined ? readableKey(resource) : `${readableKey(resource)}: ${outcome}`;
    return isClient(client) ? `${line}, held by ${formatClient(client)}` : line;
  });
}

function isClient(value: unknown): value is HolderClient {
  return isRecord(value) && typeof value.name === "string" && typeof value.pid === "number";
}

function formatClient(client: HolderClient): string {
  return `${client.name} on ${formatProcess(client)} (${client.status})`;
}

/** For example `a: deleted`. */
function answerWords({ node, ...said }: NodeAnswer): string {
  const words = Object.entries(said).filter(([, value]) => value !== null);
  return `${node}: ${words.map(([name, value]) => (typeof value === "string" ? value : `${name} ${valueWords(value)}`)).join(", ")}`;
}

function valueWords(value: unknown): string {
  if (typeof value === "number") return String(Math.round(value * 10) / 10);
  return typeof value === "string" ? value : JSON.stringify(value);
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}

/** @param name a field that each of them has */
function isListOf<Item>(value: unknown, name: string & keyof Item): value is readonly Item[] {
  const hasName = (each: unknown) => isRecord(each) && typeof each[name] === "string";
  return Array.isArray(value) && value.length > 0 && value.every(hasName);
}
