import { type CSSProperties, useMemo } from "react";
import { useMedia } from "../ui/use-media";

/** More nodes than this take further lines in a stacked row. */
const STACKED_COLUMNS_MAX = 5;
const SINGLE_LINE_PX = 44;
/** In a stacked row: the lines of the name and the result together, and each line of nodes. */
const STACKED_BASE_PX = 84;
const STACKED_NODES_PX = 36;

/** The sizes and classes of the table of locks by node. All rows have one height, so that only those on screen are rendered. */
export interface MatrixLayout
  extends Readonly<
    Record<"table" | "head" | "headRow" | "row" | "name" | "node" | "votes" | "validity" | "actions", string>
  > {
  /** A row has several lines: the lock, its keys below their nodes, and the result. */
  readonly isStacked: boolean;
  readonly rowPx: number;
  readonly variables: CSSProperties;
}

/** The head stays in view where it leaves room for some rows. */
const STICKY = "[@media(min-height:32rem)]:sticky";

const SINGLE_LINE = {
  // The server does not know the width of the screen, and sends this layout.
  table: "block max-lg:hidden",
  head: STICKY,
  headRow: "",
  row: "",
  name: "w-[22%] xl:w-[27%] shrink-0 pr-2 pl-4",
  node: "min-w-0 flex-1 px-0.5 text-center xl:in-data-row:text-left",
  votes: "w-16 shrink-0 pl-2",
  validity: "w-40 shrink-0 px-1",
  actions: "w-50 shrink-0 pr-3",
};

const STACKED = {
  table: "block",
  headRow: "flex-wrap px-2",
  row: "flex-wrap content-evenly px-2",
  name: "basis-full px-1",
  node: "min-w-0 basis-[calc(100%/var(--columns))] px-0.5 text-center",
  votes: "whitespace-nowrap px-1",
  validity: "min-w-0 max-w-44 flex-1 px-1",
  actions: "ml-auto",
};

/** Chooses one line for each lock if the screen has room for a column for each node. */
export function useMatrixLayout(nodeCount: number): MatrixLayout {
  const isStacked = useMedia(`not all and (min-width: ${Math.max(64, 45 + 4.25 * nodeCount)}rem)`);
  return useMemo(() => {
    const lines = Math.ceil(nodeCount / STACKED_COLUMNS_MAX);
    const variables = { "--columns": Math.min(nodeCount, STACKED_COLUMNS_MAX) } as CSSProperties;
    if (!isStacked) return { ...SINGLE_LINE, isStacked, variables, rowPx: SINGLE_LINE_PX };
    const rowPx = STACKED_BASE_PX + lines * STACKED_NODES_PX;
    return { ...STACKED, head: lines === 1 ? STICKY : "", isStacked, variables, rowPx };
  }, [isStacked, nodeCount]);
}
