import { ArrowRight } from "lucide-react";
import type { LabScenario } from "@/lib/contract";
import { Button } from "../../ui/button";
import { scenarioQuery, useChoice } from "./use-choice";

type Props = {
  readonly scenarios: readonly LabScenario[];
  /** The scenario of the run that is shown. */
  readonly after: LabScenario;
};

/** Button for the next scenario; nothing after the last one. */
export function NextScenario({ scenarios, after }: Props) {
  const setQuery = useChoice()[1];
  const next = scenarios[scenarios.indexOf(after) + 1];
  if (next === undefined) return null;
  // The scenario's description is at the top of the page.
  const goOn = () => void setQuery(scenarioQuery(next)).then(() => window.scrollTo({ top: 0 }));
  return (
    <p className="mt-4">
      <Button isLong onClick={goOn}>
        Next: {next.title}
        <ArrowRight aria-hidden className="size-4" />
      </Button>
    </p>
  );
}
