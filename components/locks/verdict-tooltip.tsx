import { type FocusEvent, type PointerEvent, type ReactNode, useEffect, useId, useLayoutEffect, useState } from "react";
import { createPortal } from "react-dom";
import type { LockState } from "@/lib/contract";
import { useCluster, useIsSingleNode } from "@/lib/web";
import { isNodeDown } from "../nodes/node-looks";
import { useEscape } from "../ui/use-escape";
import { arithmeticOf, describeUnreadNodes, marginSentence, meaningOf } from "./verdicts";

/** Delay until the tooltip opens, and until it closes, so that the pointer can move onto it. Milliseconds. */
const OPEN_MS = 250;
const CLOSE_MS = 120;
const GAP_PX = 6;
const EDGE_PX = 12;

/**
 * Explains verdicts. One tooltip serves all rows of a list: one component for each row would make scrolling slow. It opens on hover and on
 * focus, and Escape closes it.
 *
 * @param lockOf the lock of an element with `data-verdict`
 * @returns listeners for the element around the verdicts, and the tooltip to render
 */
export function useVerdictTooltip(lockOf: (verdict: Element) => LockState | undefined) {
  /** The element under the pointer or with the focus. */
  const [wanted, setWanted] = useState<Element | null>(null);
  const [shown, setShown] = useState<Element | null>(null);
  useEffect(() => {
    if (wanted === shown) return;
    const timer = setTimeout(() => setShown(wanted), wanted === null ? CLOSE_MS : OPEN_MS);
    return () => clearTimeout(timer);
  }, [wanted, shown]);
  const close = () => {
    setWanted(null);
    setShown(null);
  };
  const at = (target: EventTarget) => (target instanceof Element ? target.closest("[data-verdict]") : null);
  const lock = shown?.isConnected ? lockOf(shown) : undefined;
  return {
    listeners: {
      onPointerOver: ({ target, pointerType }: PointerEvent) => pointerType !== "touch" && setWanted(at(target)),
      onPointerLeave: () => setWanted(null),
      onFocus: ({ target }: FocusEvent) => {
        if (!target.matches(":focus-visible")) return;
        setWanted(at(target));
        setShown(at(target));
      },
      onBlur: close,
      onPointerDown: close,
    },
    tooltip:
      shown === null || lock === undefined ? null : (
        <Floating anchor={shown} onStay={() => setWanted(shown)} onLeave={() => setWanted(null)} onClose={close}>
          <VerdictSum lock={lock} />
        </Floating>
      ),
  };
}

type FloatingProps = {
  readonly anchor: Element;
  readonly onStay: () => void;
  readonly onLeave: () => void;
  readonly onClose: () => void;
  readonly children: ReactNode;
};

function Floating({ anchor, onStay, onLeave, onClose, children }: FloatingProps) {
  const id = useId();
  useEscape(onClose);
  // In a layout effect, so that screen readers find the description as soon as the tooltip is there.
  useLayoutEffect(() => {
    anchor.setAttribute("aria-describedby", id);
    document.addEventListener("scroll", onClose, { passive: true, capture: true });
    return () => {
      anchor.removeAttribute("aria-describedby");
      document.removeEventListener("scroll", onClose, { capture: true });
    };
  }, [anchor, id, onClose]);
  return createPortal(
    <div
      ref={(element) => {
        if (element !== null) place(element, anchor);
      }}
      id={id}
      role="tooltip"
      onPointerEnter={onStay}
      onPointerLeave={onLeave}
      className="fixed top-0 left-0 z-50 max-w-sm rounded-lg border border-line bg-raised px-3 py-2 text-[13px] text-ink shadow-float"
    >
      {children}
    </div>,
    document.body,
  );
}

/** Places the tooltip above its element, or below if there is no room, within the screen. */
function place(element: HTMLElement, anchor: Element): void {
  const { left, top, bottom } = anchor.getBoundingClientRect();
  const { width, height } = element.getBoundingClientRect();
  const x = Math.max(EDGE_PX, Math.min(left, window.innerWidth - width - EDGE_PX));
  const y = top - height - GAP_PX >= EDGE_PX ? top - height - GAP_PX : bottom + GAP_PX;
  element.style.transform = `translate(${Math.round(x)}px, ${Math.round(y)}px)`;
}

/** What the verdict means, and the votes behind it. */
function VerdictSum({ lock }: { readonly lock: LockState }) {
  const isSingleNode = useIsSingleNode();
  const down =
    useCluster()
      .data?.nodes.filter(isNodeDown)
      .map(({ id }) => id) ?? [];
  const unread = isSingleNode ? [] : describeUnreadNodes(lock, down);
  const margin = marginSentence(lock);
  return (
    <>
      <span className="block">{meaningOf(lock, isSingleNode)}</span>
      <span className="mt-1 block font-mono text-[12.5px]">
        {[arithmeticOf(lock, isSingleNode), ...unread].join("; ")}
      </span>
      {margin !== null && (
        <span className="mt-1 block text-mute">
          Margin {lock.margin}: {margin}
        </span>
      )}
    </>
  );
}
