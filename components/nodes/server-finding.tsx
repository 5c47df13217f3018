import type { ReactNode } from "react";
import { formatServerFinding, type ServerFinding } from "@/lib/contract";

type Props = {
  readonly finding: ServerFinding;
  readonly readAt: number;
  /** False if the page gives the step elsewhere. */
  readonly hasStep?: boolean;
};

/** A finding about a primary or its replicas: the fact, what it does to locks, and the next step. */
export function ServerFindingText({ finding, readAt, hasStep = true }: Props): ReactNode {
  return (
    <>
      <h2 className="font-semibold text-[18px]">{formatServerFinding(finding, readAt)}</h2>
      <p className="max-w-5xl">
        {finding.effect} {hasStep && finding.nextStep}
      </p>
    </>
  );
}
