import type { DiscoveryAnswer } from "@/lib/contract";
import { Panel } from "../ui/panel";
import { ResourceName } from "../ui/resource-name";

/** Shown only where a setting limits which keys are read. */
export function PatternsPanel({ answer: { current } }: { readonly answer: DiscoveryAnswer }) {
  if (current === null) return null;
  return (
    <Panel title="Key patterns">
      <p>
        <code>REDLOCK_KEY_PATTERNS</code> limits the console to <ResourceName name={current.join(" ")} />. To list other
        keys, add their pattern to it or unset it.
      </p>
    </Panel>
  );
}
