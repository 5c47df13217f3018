import { countOf, type LockDetail, type WaitingClient } from "@/lib/contract";
import { ClientIdentity } from "../../clients/client-identity";
import { StatusBadge } from "../../clients/client-status";
import { Paged } from "../../ui/paged";
import { TimeSince } from "../../ui/time-left";
import { Fold } from "./fold";

const LISTED_MAX = 10;
const UNFOLDED_MAX = 4;

type Props = {
  readonly waiters: LockDetail["waiters"];
  readonly takenAt?: number | null;
};

/** The waiters by name, where clients report them or their library stores them in Redis. */
export function LockWaiters({ waiters, takenAt = null }: Props) {
  const { count, atMost, order, note, clients = [] } = waiters;
  if (clients.length > 0) {
    const list = <WaitingClients clients={clients} takenAt={takenAt} />;
    const total = Math.max(count ?? 0, clients.length);
    const label = `${atMost ? "at most " : ""}${countOf(total, "waiter")}`;
    return (
      <div title={note}>
        {total > Math.min(UNFOLDED_MAX, clients.length) ? <Fold label={label}>{list}</Fold> : list}
      </div>
    );
  }
  if (count === null) return null;
  const listed = order?.slice(0, LISTED_MAX) ?? [];
  return (
    <>
      {listed.length > 0 && (
        <ol aria-label="Queue" className="list-decimal pl-5">
          {listed.map((name) => (
            <li key={name}>{name}</li>
          ))}
        </ol>
      )}
      {count > listed.length && listed.length > 0 && <p className="text-mute">and {count - listed.length} more</p>}
    </>
  );
}

type WaitingProps = { readonly clients: readonly WaitingClient[]; readonly takenAt: number | null };

function WaitingClients({ clients, takenAt }: WaitingProps) {
  return (
    <Paged items={clients} what="waiters">
      {(page) => (
        <ul aria-label="Waiting clients">
          {page.map((client, index) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: one client can have several waiters, which have no ID
            <li key={`${client.id} ${index}`} className="flex items-baseline justify-between gap-3">
              <span className="flex min-w-0 flex-wrap items-baseline gap-x-2">
                <ClientIdentity client={client} />
                {client.label != null && <bdi className="wrap-anywhere text-[13px]">{client.label}</bdi>}
                {client.status !== undefined && client.status !== "responsive" && (
                  <StatusBadge status={client.status} />
                )}
              </span>
              <TimeSince ageMs={client.waitingMs} takenAt={takenAt} />
            </li>
          ))}
        </ul>
      )}
    </Paged>
  );
}
