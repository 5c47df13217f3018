import type { LabQuestion, LabRun } from "@/lib/contract";
import { Button } from "../../ui/button";
import { useChoice } from "../controls/use-choice";

/** The viewer's prediction by question: index of the option; null = no prediction. */
export type Predictions = ReadonlyMap<string, number | null>;

type CardProps = {
  readonly question: LabQuestion;
  readonly onAnswer: (option: number | null) => void;
};

/** A question about the next event, while the playhead waits. */
export function QuestionCard({ question, onAnswer }: CardProps) {
  const setQuery = useChoice()[1];
  return (
    <section
      ref={comeForward}
      tabIndex={-1}
      aria-label="Prediction"
      className="mt-3 rounded-lg border border-accent bg-accent-soft p-3"
    >
      <p className="font-semibold text-[15px]">{question.ask}</p>
      <p className="text-[13px] text-mute">Playback is paused for your prediction. The run continues.</p>
      <div className="mt-2 flex flex-wrap gap-2">
        {question.options.map((option, index) => (
          <Button key={option} isLong onClick={() => onAnswer(index)}>
            {option}
          </Button>
        ))}
        <Button look="quiet" onClick={() => onAnswer(null)}>
          Skip
        </Button>
        <Button look="quiet" onClick={() => void setQuery({ predict: "0" })}>
          Skip all
        </Button>
      </div>
    </section>
  );
}

/** The replay waits for an answer, so the question gets the focus, but not while the user fills in a field: the run may be somebody else's. */
function comeForward(element: HTMLElement | null): void {
  if (document.activeElement?.matches("input, select") === true) return;
  element?.focus({ preventScroll: true });
  element?.scrollIntoView({ block: "nearest" });
}

type ScoreProps = {
  readonly questions: readonly LabQuestion[];
  readonly predictions: Predictions;
  readonly answers: LabRun["answers"];
};

/** Compares the predictions with the record. Questions without an answer in the record do not count. */
export function Score({ questions, predictions, answers }: ScoreProps) {
  const rows = questions.flatMap((question) => {
    const option = answers.find((answer) => answer.question === question.id)?.option ?? null;
    const said = predictions.get(question.id);
    return said === undefined || option === null ? [] : [{ question, option, said }];
  });
  if (rows.length === 0) return null;
  const right = rows.filter(({ option, said }) => option === said).length;
  return (
    <section aria-label="Score" className="mt-4 rounded-lg border border-line p-3">
      <p className="font-semibold">
        Correct predictions: {right} of {rows.length}
      </p>
      <ul className="mt-1 grid gap-1">
        {rows.map(({ question, option, said }) => (
          <li key={question.id}>
            {question.ask} <b>{question.options[option]}</b>
            <span className={said === option ? "text-ok" : "text-mute"}>
              {said === null
                ? " (skipped)"
                : said === option
                  ? " (correct)"
                  : ` (your prediction: ${question.options[said]})`}
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
}
