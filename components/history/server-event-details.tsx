import type { ReactNode } from "react";
import { countOf, getLockPath, readableKey, type ServerEvent } from "@/lib/contract";
import { Link } from "../ui/link";
import { WrappingName } from "../ui/resource-name";

const EXPLANATIONS: Readonly<Record<ServerEvent["kind"], string>> = {
  restart: "A server that restarts loses the keys that it had not written to disk.",
  failover: "A promoted replica lacks the keys that had not been replicated to it.",
  flush: "FLUSHDB and FLUSHALL delete locks too. Clearing a cache often sends one of them.",
  eviction: "A server at its memory limit evicts keys. With most libraries, an evicted lock looks released.",
};

/** The holds that a server event ended, with links to their locks. */
export function ServerEventDetails({ event: { kind, holds, lost } }: { readonly event: ServerEvent }): ReactNode {
  return (
    <>
      <p className="text-mute">{EXPLANATIONS[kind]}</p>
      {lost > 0 && (
        <ul aria-label="Lost locks" className="grid gap-x-6 gap-y-1 lg:grid-cols-2">
          {holds.map(({ id, resource, fingerprint }) => (
            <li key={`${fingerprint} ${id}`}>
              <Link href={getLockPath(id)} prefetch={false} className="font-mono text-accent underline">
                <WrappingName text={readableKey(resource)} />
              </Link>
              {fingerprint !== null && (
                <span className="ml-2 text-mute">
                  holder ID <code>{fingerprint}</code>
                </span>
              )}
            </li>
          ))}
          {lost > holds.length && <li className="text-mute">{countOf(lost - holds.length, "lock")} not listed</li>}
        </ul>
      )}
    </>
  );
}
