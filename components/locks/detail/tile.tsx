import type { ReactNode } from "react";
import { NodeText } from "../../nodes/node-text";
import { Hint, Unknown } from "../../ui/tooltip";

type Props = {
  readonly label: string;
  /** Null or undefined if it is unknown. */
  readonly figure: ReactNode;
  /** The whole fact with its caveats, or why it is unknown. */
  readonly hint?: string | undefined;
  readonly children?: ReactNode;
};

/** One figure of a lock. A child with `data-wide`, such as a long value, gives it a whole row. */
export function Tile({ label, figure, hint, children }: Props): ReactNode {
  return (
    <section
      aria-label={label}
      className="wrap-anywhere min-w-0 grow @3xl:basis-1/4 basis-1/2 border-line border-r border-b px-3 py-2.5 has-data-wide:basis-full sm:px-5"
    >
      <p className="text-[13px] text-mute leading-6">
        {label}
        {hint && <Hint text={<NodeText>{hint}</NodeText>} label="Explanation" />}
      </p>
      <p className="line-clamp-2 font-semibold text-[18px] leading-7 sm:text-[22px]">{figure ?? <Unknown />}</p>
      <div className="flex min-h-6 flex-wrap items-center gap-x-2 text-[13px] text-mute">{children}</div>
    </section>
  );
}
