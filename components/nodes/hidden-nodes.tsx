import { EyeOff } from "lucide-react";
import { parseAsArrayOf, parseAsString, useQueryState } from "nuqs";
import { useEffect, useRef } from "react";
import type { ClusterNode } from "@/lib/contract";
import { Button } from "../ui/button";
import { nodeLook } from "./node-looks";
import { NodeText } from "./node-text";

type Props = { readonly hidden: readonly ClusterNode[]; readonly n: number; readonly onShow: () => void };

/** Names the hidden nodes with their state, since they still vote. */
export function HiddenNodesNotice({ hidden, n, onShow }: Props) {
  const show = useRef<HTMLButtonElement>(null);
  const count = hidden.length;
  const before = useRef(count);
  useEffect(() => {
    // The focused button was removed with the card, so the focus would be at the top of the page.
    if (count > before.current && document.activeElement === document.body) show.current?.focus();
    before.current = count;
  }, [count]);
  if (count === 0) return null;
  return (
    <div className="flex flex-wrap items-center gap-x-3 gap-y-1.5 rounded-xl border border-edge border-dashed px-4 py-2.5">
      <EyeOff aria-hidden className="size-4 text-mute" />
      <p className="wrap-anywhere">
        <b>{count} hidden</b>
        {": "}
        {hidden.map((node, index) => {
          const { word } = nodeLook(node);
          return (
            <span key={node.id}>
              {index > 0 && ", "}
              <NodeText>{node.id}</NodeText>{" "}
              <span className={word === "up" ? "text-mute" : "font-semibold text-risk"}>({word})</span>
            </span>
          );
        })}
        <span className="text-mute"> · all {n} nodes still count toward the quorum</span>
      </p>
      <Button ref={show} size="small" className="ml-auto" onClick={onShow}>
        Show all
      </Button>
    </div>
  );
}

const HIDDEN = parseAsArrayOf(parseAsString).withDefault([]);

/** The nodes the user has hidden. They are in the URL; unknown ids are ignored. */
export function useHiddenNodes(nodes: readonly ClusterNode[]) {
  const [ids, setIds] = useQueryState("hide", HIDDEN);
  return {
    shown: nodes.filter(({ id }) => !ids.includes(id)),
    hidden: nodes.filter(({ id }) => ids.includes(id)),
    hide: (id: string) => void setIds((before) => [...before, id]),
    showAll: () => void setIds(null),
  };
}
