import type { ReactNode } from "react";
import { type ExactKey, getLockPath } from "@/lib/contract";
import { NodeText } from "../nodes/node-text";
import { Link } from "../ui/link";
import { closeOverlay } from "../ui/overlay";
import { ResourceName } from "../ui/resource-name";
import { Duration, TimeLeft } from "../ui/time-left";

/** With `takenAt`, the TTL counts down. */
type Props = { readonly found: ExactKey & { readonly takenAt?: number } };

/** The key with the searched name. It is no row of the list, so it cannot be selected or exported. */
export function ExactKeyLine({ found: { id, resource, nodes, remainingMs, takenAt } }: Props): ReactNode {
  return (
    <section aria-label="Key with this name" className="wrap-anywhere grid gap-1">
      <p className="flex flex-wrap items-baseline gap-x-3">
        <Link
          href={getLockPath(id)}
          prefetch={false}
          onClick={closeOverlay}
          className="font-semibold text-accent underline underline-offset-4"
        >
          <ResourceName name={resource} />
        </Link>
        {takenAt === undefined && remainingMs !== null ? (
          <span>
            TTL <Duration ms={remainingMs} />
          </span>
        ) : (
          <TimeLeft before="TTL " remainingMs={remainingMs} takenAt={takenAt ?? null} />
        )}
      </p>
      <p className="text-[13px] text-mute">
        A key with exactly this name is on {nodes.length === 1 ? "node" : "nodes"}{" "}
        <NodeText>{nodes.join(", ")}</NodeText>. Open it for details.
      </p>
    </section>
  );
}
