import type { ClusterNode } from "@/lib/contract";

/** The primaries of a Redis Cluster. */
export function ShardList({ shards }: { readonly shards: ClusterNode["shards"] }) {
  if (shards === undefined) return null;
  return (
    <div className="mt-3 text-[13px]">
      <h3 className="font-semibold">Shards</h3>
      <ul className="divide-y divide-line">
        {shards.map(({ address, slots, replicas, keys, problem }) => (
          <li key={address} className="wrap-anywhere py-1.5">
            <code>{address}</code>
            <p className="text-mute">
              Slots: {slots.toLocaleString("en-US")} · Replicas: {replicas} · Keys:{" "}
              {keys?.toLocaleString("en-US") ?? "unknown"}
            </p>
            {problem !== null && <p className="text-risk">{problem}</p>}
          </li>
        ))}
      </ul>
    </div>
  );
}
