import { type RemovalSituation, summarizeSituations } from "@/lib/contract";
import { plain } from "./text";

/** The lines with which a preview begins. */
export function formatSituations(answers: readonly { readonly situation?: RemovalSituation | undefined }[]): string[] {
  const lines = summarizeSituations(answers.flatMap(({ situation }) => situation ?? []));
  return lines.map(({ tone, fact, check }) =>
    plain([tone === "danger" && "Warning:", fact, check].filter(Boolean).join(" ")),
  );
}
