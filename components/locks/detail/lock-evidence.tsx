import type { ReactNode } from "react";
import { type LockDetail, PURPOSES, readableKey, type Usual } from "@/lib/contract";
import type { Timed } from "@/lib/web";
import { Duration, TextWithDurations } from "../../ui/time-left";
import { Facts } from "./facts";

type Props = { readonly lock: Timed<LockDetail> };

/** This hold beside the usual ones: helps to decide whether the lock is stuck or its holder is only busy. */
export function HoldFacts({ lock }: Props): ReactNode {
  const { usual, hints } = lock;
  return (
    <div className="wrap-anywhere grid gap-2">
      <Facts
        facts={{
          "Typical hold time": usual.resource && <HoldTimes usual={usual.resource} />,
          [`Typical hold time of ${readableKey(usual.pattern?.name ?? "")}`]: usual.pattern && (
            <HoldTimes usual={usual.pattern} />
          ),
          "Typical TTL": usual.expiry && (
            <>
              <Duration ms={usual.expiry.ms} /> ({usual.expiry.locks.toLocaleString("en-US")} ×{" "}
              {readableKey(usual.expiry.name)})
            </>
          ),
        }}
      />
      {hints.length > 0 && (
        <ul className="list-disc space-y-1 pl-5 text-mute">
          {hints.map((hint) => (
            <li key={hint}>{hint}</li>
          ))}
        </ul>
      )}
    </div>
  );
}

function HoldTimes({ usual: { holds, holdMs, longestMs = 0, renewals } }: { readonly usual: Usual }): ReactNode {
  return (
    <>
      p50 <Duration ms={holdMs.p50} />, p99 <Duration ms={holdMs.p99} />
      {longestMs > 0 && (
        <>
          , longest normal <Duration ms={longestMs} />
        </>
      )}{" "}
      <span className="text-mute">
        ({holds.toLocaleString("en-US")} holds, {renewals.p99 === 0 ? "no renewals" : `renewals p50 ${renewals.p50}`})
      </span>
    </>
  );
}

/** Where there is something to do, only the impact precedes the steps. Otherwise the facts are the answer. */
export function splitFacts({
  diagnosis: { facts },
  advice,
  purpose,
}: LockDetail): Record<"shown" | "folded", string[]> {
  const folded = advice.buttons?.length ? facts.filter((fact) => fact !== PURPOSES[purpose].impact) : [];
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
