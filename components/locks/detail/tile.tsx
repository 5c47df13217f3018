import type { ReactNode } from "react";
import { NodeText } from "../../nodes/node-text";
import { Hint, Unknown } from "../../ui/tooltip";

type Props = {
  readonly label: string;
  /** Null or undefined if it is unknown. */
  readonly figure: ReactNode;
  /** The whole fact with its caveats, or why it is unknown. */
  readonly hint?: string | undefined;
  /** Only its children are shown, below the other tiles. They stay mounted, so a value that was read is kept. */
  readonly isBare?: boolean;
  readonly children?: ReactNode;
};

const BOXED = "@3xl:basis-1/4 basis-1/2 border-line border-r border-b py-2.5 has-data-wide:basis-full";
const BARE = "order-last basis-full pt-2 has-[>div:empty]:hidden";

/** One figure of a lock. A child with `data-wide`, such as a long value, gives it a whole row. */
export function Tile({ label, figure, hint, isBare = false, children }: Props): ReactNode {
  return (
    <section
      aria-label={isBare ? undefined : label}
      className={`wrap-anywhere min-w-0 grow px-3 sm:px-5 ${isBare ? BARE : BOXED}`}
    >
      {!isBare && (
        <>
          <p className="text-[13px] text-mute leading-6">
            {label}
            {hint && <Hint text={<NodeText>{hint}</NodeText>} label="Explanation" />}
          </p>
          <p className="line-clamp-2 font-semibold text-[18px] leading-7 sm:text-[22px]">{figure ?? <Unknown />}</p>
        </>
      )}
      <div className="flex min-h-6 flex-wrap items-center gap-x-2 text-[13px] text-mute">{children}</div>
    </section>
  );
}
