import { TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { capitalize } from "@/lib/contract";
import type { BulkReport } from "@/lib/web";
import { isApplied, OUTCOME_LOOKS } from "./outcomes";

type Props = {
  /** The latest dry run of each lock. */
  readonly preview: readonly BulkReport[];
  /** The button that starts a new preview. */
  readonly children: ReactNode;
};

/** Says so if the dialog no longer follows a previewed hold, and what has become of it. */
export function PreviewNotice({ preview, children }: Props): ReactNode {
  const change = describeChange(preview);
  if (change === null) return null;
  const [title, text] = change;
  return (
    <div role="alert" className="wrap-anywhere grid justify-items-start gap-1.5 rounded-lg bg-risk-soft px-3.5 py-3">
      <p className="flex items-center gap-2 font-semibold text-risk">
        <TriangleAlert aria-hidden className="size-4 shrink-0" />
        {title}
      </p>
      <p>{text}</p>
      {children}
    </div>
  );
}

function describeChange(preview: readonly BulkReport[]): readonly [title: string, text: string] | null {
  const [only] = preview.length === 1 ? preview : [];
  if (preview.some(({ isLive }) => isLive === false))
    return ["This preview may be outdated", "The console could not repeat it, and keeps trying."];
  if (only === undefined || isApplied(only)) return null;
  const { outcome, error, reason } = only;
  if (outcome === "gone") return ["This hold has ended", "The key no longer exists. Nothing was changed."];
  if (outcome === "changed")
    return [
      "The lock has changed since the preview",
      error?.message ?? "The key has another value or expiry. Nothing was changed.",
    ];
  return [capitalize(OUTCOME_LOOKS[outcome].did), reason ?? "Nothing was changed."];
}
