import type { ReactNode } from "react";
import { noteAcquireRisk, resourceIdOf, type ValidityNote } from "@/lib/contract";
import { type AcquireBody, readLock } from "@/lib/web";
import { ResourceName } from "../../ui/resource-name";
import { ValiditySentence } from "../validity-note";

/** A slow node must not hold up an acquire for long. */
const CHECK_MS_MAX = 3000;
const CHECKED_MAX = 100;

export interface AcquireRisk {
  readonly resource: string;
  readonly note: ValidityNote;
  readonly takenAt: number;
}

/** The locks that the nodes would grant while a holder may still rely on them. The acquire itself reports bad names and failures. */
export async function findAcquireRisks({ resources, waitMs = 0 }: AcquireBody): Promise<AcquireRisk[]> {
  const deadline = new Promise<null>((resolve) => setTimeout(resolve, CHECK_MS_MAX, null));
  const check = async (resource: string): Promise<AcquireRisk | null> => {
    const note = noteAcquireRisk(await readLock(resourceIdOf(resource)), waitMs);
    return note && { resource, note, takenAt: performance.now() };
  };
  const checks = resources.slice(0, CHECKED_MAX).map((name) => Promise.race([check(name).catch(() => null), deadline]));
  return (await Promise.all(checks)).filter((risk) => risk !== null);
}

export function AcquireRisks({ risks }: { readonly risks: readonly AcquireRisk[] }): ReactNode {
  return (
    <div role="alert" ref={reveal} className="scroll-mb-24 rounded-lg bg-risk-soft px-3 py-2">
      {risks.map(({ resource, note, takenAt }) => (
        <p key={resource} className="font-semibold">
          <ResourceName name={resource} />: <ValiditySentence note={note} takenAt={takenAt} />
        </p>
      ))}
      <p>Nothing was acquired yet. Unless that holder has stopped, both of you could work at once.</p>
    </div>
  );
}

function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView?.({ block: "nearest" });
}
