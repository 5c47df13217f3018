import { TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { capitalize } from "@/lib/contract";
import type { BulkReport } from "@/lib/web";
import { OUTCOME_LOOKS } from "./outcomes";

type Props = {
  /** The latest dry run of one lock, which no longer confirms the previewed hold. */
  readonly report: BulkReport;
  /** The button that starts a new preview. */
  readonly children: ReactNode;
};

/** Says what has become of the previewed hold while the dialog was open. */
export function PreviewNotice({ report, children }: Props): ReactNode {
  const [title, text] = describeChange(report);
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

function describeChange({ outcome, isInDoubt, error, reason }: BulkReport): readonly [title: string, text: string] {
  if (isInDoubt)
    return [
      "This may be a new hold",
      "A client wrote to the key after the preview, or the console could not watch it. It cannot tell a renewal from a new hold. In both cases a holder may be working: stop it first.",
    ];
  if (outcome === "gone") return ["This hold has ended", "The key no longer exists. Nothing was changed."];
  if (outcome === "changed")
    return [
      "The lock has changed since the preview",
      error?.message ?? "The key has another value or expiry. Nothing was changed.",
    ];
  return [capitalize(OUTCOME_LOOKS[outcome].did), reason ?? "Nothing was changed."];
}
