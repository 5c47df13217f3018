import type { ReactNode } from "react";
import {
  countAffected,
  countOf,
  describeFate,
  getLockPath,
  readableKey,
  type ServerEvent,
  SHORT_HOLDS_MISSING,
} from "@/lib/contract";
import { Link } from "../ui/link";
import { WrappingName } from "../ui/resource-name";

const EXPLANATIONS: Readonly<Record<ServerEvent["kind"], string>> = {
  restart: "A server that restarts loses the keys that it had not written to disk.",
  failover: "A promoted replica lacks the keys that had not been replicated to it.",
  flush: "FLUSHDB and FLUSHALL delete locks too. Clearing a cache often sends one of them.",
  eviction: "A server at its memory limit evicts keys. With most libraries, an evicted lock looks released.",
};

/** What became of the holds in a server event, with links to their locks. */
export function ServerEventDetails({ event }: { readonly event: ServerEvent }): ReactNode {
  const { kind, holds, fates } = event;
  const unlisted = countAffected(event) + (fates?.kept ?? 0) - holds.length;
  return (
    <>
      <p className="text-mute">
        {EXPLANATIONS[kind]} {fates && SHORT_HOLDS_MISSING}
      </p>
      {holds.length + unlisted > 0 && (
        <ul aria-label={fates ? "Locks" : "Lost locks"} className="grid gap-x-6 gap-y-1 lg:grid-cols-2">
          {holds.map(({ id, resource, fingerprint, fate, followedAfterMs }) => (
            <li key={`${fingerprint} ${id} ${fate}`}>
              <Link href={getLockPath(id)} prefetch={false} className="font-mono text-accent underline">
                <WrappingName text={readableKey(resource)} />
              </Link>
              {fate && <span className="ml-2">{describeFate({ fate, followedAfterMs })}</span>}
              {fingerprint !== null && (
                <span className="ml-2 text-mute">
                  holder ID <code>{fingerprint}</code>
                </span>
              )}
            </li>
          ))}
          {unlisted > 0 && <li className="text-mute">{countOf(unlisted, "lock")} not listed</li>}
        </ul>
      )}
    </>
  );
}
