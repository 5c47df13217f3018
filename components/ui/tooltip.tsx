import { Info } from "lucide-react";
import {
  type FocusEvent,
  type MouseEvent,
  type PointerEvent,
  type ReactNode,
  useEffect,
  useId,
  useLayoutEffect,
  useState,
} from "react";
import { createPortal } from "react-dom";
import { capitalize } from "@/lib/contract";
import { useDocumentEvent } from "./use-document-event";
import { useEscape } from "./use-escape";

/** Delay until the tooltip opens, and until it closes, so that the pointer can move onto it. Milliseconds. */
const OPEN_MS = 250;
const CLOSE_MS = 120;
const GAP_PX = 6;
const EDGE_PX = 12;

/**
 * A tooltip that opens on hover, focus or a tap, and closes with Escape. One can serve all rows of a list, where a
 * component for each row would make scrolling slow.
 *
 * @param selector matches the elements that have a tooltip
 * @returns listeners for an element around those, and the tooltip to render
 */
export function useTooltip(selector: string, explain: (anchor: Element) => ReactNode) {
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
  const at = (target: EventTarget) => (target instanceof Element ? target.closest(selector) : null);
  const content = shown?.isConnected ? explain(shown) : null;
  return {
    listeners: {
      onPointerOver: ({ target, pointerType }: PointerEvent) => pointerType !== "touch" && setWanted(at(target)),
      onPointerLeave: ({ pointerType }: PointerEvent) => pointerType !== "touch" && setWanted(null),
      onFocus: ({ target }: FocusEvent) => {
        if (!target.matches(":focus-visible")) return;
        setWanted(at(target));
        setShown(at(target));
      },
      onBlur: close,
      onClick: ({ target }: MouseEvent) => {
        setWanted(at(target));
        setShown(at(target));
      },
    },
    tooltip:
      shown === null || !content ? null : (
        <Floating anchor={shown} onStay={() => setWanted(shown)} onLeave={() => setWanted(null)} onClose={close}>
          {content}
        </Floating>
      ),
  };
}

/** Says why a control with `aria-disabled` cannot be used. The listeners go on the control, also while it is enabled. */
export function useDisabledReason(reason: string | null | undefined): ReturnType<typeof useTooltip> {
  return useTooltip("[aria-disabled=true]", () => reason && capitalize(reason));
}

type HintProps = { readonly text: ReactNode; readonly label?: string; readonly children?: ReactNode };

/** Explains its children on request. Without any, it is an icon that needs a `label`. */
export function Hint({ text, label, children }: HintProps): ReactNode {
  const { listeners, tooltip } = useTooltip("button", () => text);
  return (
    <>
      <button
        type="button"
        aria-label={label}
        {...listeners}
        className="relative min-h-6 min-w-6 max-w-full cursor-help text-left"
      >
        {children ?? <Info aria-hidden className="ml-1 inline size-3.5 align-[-2px] text-mute" />}
      </button>
      {tooltip}
    </>
  );
}

/** The dash that stands for an unknown figure. */
export function Unknown({ reason }: { readonly reason?: string | undefined }): ReactNode {
  const dash = <span className="font-normal text-mute">–</span>;
  return reason === undefined ? (
    dash
  ) : (
    <Hint text={reason} label="Unknown">
      {dash}
    </Hint>
  );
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
  // Safari does not focus a tapped button, so it reports no blur either.
  useDocumentEvent("touchstart", onClose);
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
      className="fixed top-0 left-0 z-50 wrap-anywhere max-w-[min(24rem,100vw-1.5rem)] rounded-lg border border-line bg-raised px-3 py-2 text-[13px] text-ink shadow-float"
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
