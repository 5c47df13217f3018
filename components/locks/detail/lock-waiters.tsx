import type { LockDetail } from "@/lib/api/contract";

const LISTED_MAX = 10;

/** Clients that wait for the lock, if its client library stores them in Redis. */
export function LockWaiters({ waiters }: { readonly waiters: LockDetail["waiters"] }) {
  const { visible, count, atMost, order, note } = waiters;
  if (!visible || count === null) return <span className="text-mute">{note}</span>;
  const listed = order?.slice(0, LISTED_MAX) ?? [];
  return (
    <>
      <p>
        {atMost && <span className="text-mute">at most </span>}
        {count.toLocaleString("en-US")}
        {!atMost && <span className="text-mute"> seen</span>}
      </p>
      {listed.length > 0 && (
        <ol aria-label="Waiters in line" className="list-decimal pl-5">
          {listed.map((name) => (
            <li key={name}>{name}</li>
          ))}
        </ol>
      )}
      {count > listed.length && listed.length > 0 && <p className="text-mute">and {count - listed.length} more</p>}
      <p className="text-mute">{note}</p>
    </>
  );
}
