import { ArrowRight } from "lucide-react";
import type { LabScenario } from "@/lib/contract";
import { Button } from "../../ui/button";
import { useChooseScenario } from "./use-choice";

type Props = {
  readonly scenarios: readonly LabScenario[];
  /** The scenario of the run that is shown. */
  readonly after: LabScenario;
};

/** Button for the next scenario; nothing after the last one. */
export function NextScenario({ scenarios, after }: Props) {
  const choose = useChooseScenario();
  const next = scenarios[scenarios.indexOf(after) + 1];
  if (next === undefined) return null;
  return (
    <Button isLong onClick={() => choose(next)}>
      Next: {next.title}
      <ArrowRight aria-hidden className="size-4" />
    </Button>
  );
}
