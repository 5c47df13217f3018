import type { ReactNode } from "react";
import { type LockDetail, PURPOSES } from "@/lib/contract";
import type { Timed } from "@/lib/web";
import { TextWithDurations } from "../../ui/time-left";
import { hasButtons } from "./lock-advice";

type Props = { readonly lock: Timed<LockDetail> };

/** Where there is something to do, only the impact precedes the steps. Otherwise the facts are the answer. */
export function splitFacts({
  diagnosis: { facts },
  advice,
  purpose,
}: LockDetail): Record<"shown" | "folded", string[]> {
  const folded = hasButtons(advice) ? facts.filter((fact) => fact !== PURPOSES[purpose].impact) : [];
  return { shown: facts.filter((fact) => !folded.includes(fact)), folded };
}

export function Sentences({ of }: { readonly of: readonly string[] }): ReactNode {
  return (
    <p className="basis-full text-mute empty:hidden">
      <TextWithDurations>{of.join(" ")}</TextWithDurations>
    </p>
  );
}

/** The server's headline, and the facts that are not folded. */
export function LockEvidence({ lock, headlineLook = "" }: Props & { readonly headlineLook?: string }): ReactNode {
  const { headline, facts } = lock.diagnosis;
  if (headline === null && facts.length === 0) return null;
  return (
    <section aria-label="Evidence" className="grid gap-0.5">
      <p className={`font-semibold empty:hidden ${headlineLook}`}>
        {headline && <TextWithDurations>{headline}</TextWithDurations>}
      </p>
      <Sentences of={splitFacts(lock).shown} />
    </section>
  );
}
