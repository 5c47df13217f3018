import { useMemo, useState } from "react";
import type { LabQuestion, LabRun, LabScenario } from "@/lib/contract";
import { isRunOn } from "@/lib/web";
import { useChoice } from "../controls/use-choice";
import type { Predictions } from "./question-card";
import { type Gate, gateOf, type Rest, restsOf } from "./run-at";

const NO_RESTS: readonly Rest[] = [];

/** Questions before events, and pauses for reading. */
export function useGuide(run: LabRun, { questions }: Pick<LabScenario, "questions">) {
  const [{ predict }] = useChoice();
  const [predictions, setPredictions] = useState<Predictions>(new Map());
  const [wasOn] = useState(isRunOn(run));
  // By itself only if the run was not finished when the page opened it.
  const isAsking = predict === "1" || (predict === null && wasOn);
  // Scenarios without questions are controlled by the viewer, who must see the effects at once.
  const hasRests = predict !== "0" && questions.length > 0;
  const { events } = run;
  const rests = useMemo(() => (hasRests ? restsOf({ events }) : NO_RESTS), [hasRests, events]);
  const gate: Gate | null = isAsking ? gateOf(events, questions, (id) => predictions.has(id)) : null;
  const answer = ({ id }: LabQuestion, option: number | null) =>
    setPredictions((before) => new Map([...before, [id, option]]));
  return { isAsking: isAsking && questions.length > 0, predictions, rests, gate, answer };
}
