import { TriangleAlert } from "lucide-react";
import type { TakeAwayAnswer } from "./take-away";

type Answer = TakeAwayAnswer["answer"];

/** The server's warnings, and what its advice says to check first. */
export function listCautions({ warnings = [], check }: Answer): readonly string[] {
  return [...warnings.map(({ text }) => text), ...(check == null ? [] : [`Check first: ${check}`])];
}

export function Cautions({ answer }: { readonly answer: Answer }) {
  const cautions = listCautions(answer);
  if (cautions.length === 0) return null;
  return (
    <ul aria-label="Warnings" className="grid gap-1.5 text-[13.5px]">
      {cautions.map((text) => (
        <li key={text} className="grid grid-cols-[auto_1fr] items-start gap-2 rounded-lg bg-risk-soft px-3 py-2">
          <TriangleAlert aria-hidden className="mt-0.5 size-4 text-risk" />
          <span className="wrap-anywhere">{text}</span>
        </li>
      ))}
    </ul>
  );
}
