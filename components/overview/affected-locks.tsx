import { type ReactNode, useState } from "react";
import type { Cause } from "@/lib/contract";
import { readCause } from "@/lib/web";
import { LockLink } from "../clients/client-identity";
import { Button } from "../ui/button";
import { Problem } from "../ui/states";
import { useAct } from "../ui/use-act";

/** Links to the locks of an issue, for those that the Locks page cannot list because they have no key. */
export function AffectedLocks({ cause }: { readonly cause: Cause }): ReactNode {
  const [all, setAll] = useState<Cause["items"] | null>(null);
  const { problem, act } = useAct();
  const items = all ?? cause.items;
  const more = cause.locks - items.length;
  return (
    <div className="flex max-h-40 basis-full flex-wrap items-baseline gap-x-4 overflow-y-auto">
      <span className="text-mute">Lost:</span>
      {items.map((item) => (
        <LockLink key={item.id} lock={item} />
      ))}
      {more > 0 && <span>and {more.toLocaleString("en-US")} more</span>}
      {more > 0 && all === null && (
        <Button size="small" onClick={() => act(async () => setAll((await readCause(cause.id)).items))}>
          Show more
        </Button>
      )}
      <Problem text={problem} />
    </div>
  );
}
