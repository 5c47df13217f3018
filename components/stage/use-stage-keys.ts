import { isTyping } from "../locks/list/use-row-keys";
import { useDocumentEvent } from "../ui/use-document-event";

interface StageKeys {
  readonly onDigit?: (digit: number, isShift: boolean) => void;
  readonly onClient?: (id: string) => void;
  readonly onSpace?: () => void;
  /** -1 = back. */
  readonly onArrow?: (direction: 1 | -1) => void;
  readonly onEscape?: () => void;
}

/** Keys of Present mode. A click on a button does not make the space bar that button's key. */
export function useStageKeys({ onDigit, onClient, onSpace, onArrow, onEscape }: StageKeys): void {
  useDocumentEvent("keydown", (event) => {
    const isArrow = event.key === "ArrowRight" || event.key === "ArrowLeft";
    if ((event.repeat && !isArrow) || isTyping(event)) return;
    if (document.querySelector("[role='dialog']") !== null) return;
    // The key's place on the keyboard: with Shift, a digit is another sign.
    const digit = /^(?:Digit|Numpad)([1-9])$/.exec(event.code)?.[1];
    const isOnButton = document.activeElement?.matches("button, summary") === true;
    if (digit !== undefined && onDigit) onDigit(Number(digit), event.shiftKey);
    else if (/^[ab]$/i.test(event.key) && onClient) onClient(event.key.toUpperCase());
    else if (event.key === " " && !isOnButton && onSpace) onSpace();
    else if (isArrow && onArrow) onArrow(event.key === "ArrowRight" ? 1 : -1);
    else if (event.key === "Escape" && onEscape) onEscape();
    else return;
    event.preventDefault();
  });
  useDocumentEvent("click", (event) => {
    if (event.detail > 0 && event.target instanceof Element) event.target.closest("button")?.blur();
  });
}
