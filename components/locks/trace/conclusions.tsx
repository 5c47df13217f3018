import type { ReactNode } from "react";
import type { Conclusion } from "@/lib/contract";
import { TimeAgo } from "../../ui/clock-time";

export function Conclusions({ of = [] }: { readonly of: readonly Conclusion[] | undefined }): ReactNode {
  return of.map(({ kind, text, at }) => (
    <p key={kind} className="border-risk border-l-2 pl-3">
      <b className="font-semibold">
        Inferred from a trace <TimeAgo at={at} />:
      </b>{" "}
      {text}
    </p>
  ));
}
