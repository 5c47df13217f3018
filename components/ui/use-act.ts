import { useState } from "react";
import { describeError } from "@/lib/web";

export interface Act {
  readonly isBusy: boolean;
  /** Error message with the next step. */
  readonly problem: string | null;
  /** @param work if it returns a string, that is shown as the problem */
  readonly act: (work: () => Promise<unknown>) => void;
}

/** State of a request that a button sends. */
export function useAct(): Act {
  const [isBusy, setIsBusy] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  const act = async (work: () => Promise<unknown>) => {
    setIsBusy(true);
    setProblem(null);
    try {
      const outcome = await work();
      if (typeof outcome === "string") setProblem(outcome);
    } catch (cause) {
      setProblem(describeError(cause));
    } finally {
      setIsBusy(false);
    }
  };
  return { isBusy, problem, act: (work) => void act(work) };
}
