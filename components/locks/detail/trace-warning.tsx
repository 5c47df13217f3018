import type { ReactNode } from "react";
import type { TraceWarning } from "@/lib/contract";
import { TimeAgo } from "../../ui/clock-time";

/** The harm that a trace has found, and its fix. @param children says which lock it is about */
export function TraceWarningCard({ of, children }: { readonly of: TraceWarning; readonly children?: ReactNode }) {
  return (
    <section
      aria-label="Trace warning"
      className="wrap-anywhere grid grid-cols-1 gap-1 rounded-xl border border-line border-l-4 border-l-risk bg-panel px-3 py-3 sm:px-5"
    >
      <p className="text-[13px] text-mute">
        <b className="font-semibold text-risk">Warning</b> from a trace <TimeAgo at={of.at} />
        {children}
      </p>
      <h2 className="font-semibold text-[16px]">{of.text}</h2>
      <p>
        <b className="font-semibold">Fix:</b> {of.fix}
      </p>
    </section>
  );
}
