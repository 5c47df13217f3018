import type { ReactNode } from "react";
import type { LockDetail } from "@/lib/contract";
import type { Timed } from "@/lib/web";
import { NodeText } from "../../nodes/node-text";
import { LockHolder } from "./holder-facts";

export function Sentences({ of }: { readonly of: readonly string[] }): ReactNode {
  return (
    <p className="basis-full text-mute empty:hidden">
      <NodeText>{of.join(" ")}</NodeText>
    </p>
  );
}

/** All that is known of a lock, in sentences. Pages fold it. */
export function LockEvidence({ lock }: { readonly lock: Timed<LockDetail> }): ReactNode {
  return (
    <section aria-label="Evidence" className="grid grid-cols-1 gap-2">
      <Sentences of={[...lock.diagnosis.facts, ...lock.hints]} />
      <LockHolder lock={lock} />
    </section>
  );
}
