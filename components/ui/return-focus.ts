import { type FocusEvent, useLayoutEffect, useRef } from "react";

const ROW = "[data-row], tr, li";
/** No fields, since the page suspends its shortcuts while one has the focus. No closed tabs, since the focus opens one. */
const FOCUSABLE = "a[href], button:not([disabled], [role=tab][aria-selected=false])";

/**
 * Remembers where the focus is.
 *
 * @returns a function that puts it back. If that element has gone, as the button of a removed lock does, the focus goes to the next
 * row, or else to the nearest part of the page that is left. If nothing had the focus, it goes to the page's content.
 */
export function rememberFocus(): () => void {
  const element = document.activeElement;
  if (!(element instanceof HTMLElement) || element === document.body) return focusContent;
  const nextRow = element.closest(ROW)?.nextElementSibling;
  const places = nextRow ? [nextRow] : [];
  const content = document.querySelector("main");
  for (let parent = element.parentElement; parent !== null && !parent.contains(content); parent = parent.parentElement)
    places.push(parent);
  return () => {
    if (element.isConnected) element.focus();
    if (document.activeElement === element) return;
    for (const place of places.filter(({ isConnected }) => isConnected)) {
      const target = place.querySelector<HTMLElement>("[data-row-link]") ?? place.querySelector<HTMLElement>(FOCUSABLE);
      target?.focus({ preventScroll: true });
      if (target !== null && document.activeElement === target) return;
    }
    focusContent();
  };
}

function focusContent(): void {
  document.querySelector("main")?.focus({ preventScroll: true });
}

/**
 * Passes the keyboard focus on when a control is removed, as Release is with its lock. After a click or a tap it does
 * not, since a focused row freezes its list. A dialog keeps its focus by itself.
 *
 * @returns the control's `onFocus`
 */
export function useFocusAfterRemoval(): (event: FocusEvent) => void {
  const control = useRef<Element | null>(null);
  // The cleanup of a layout effect runs while the control is still in the page.
  useLayoutEffect(
    () => () => {
      if (!control.current?.matches(":focus-visible") || control.current.closest("[role=dialog]")) return;
      const returnFocus = rememberFocus();
      queueMicrotask(() => {
        if (document.activeElement === document.body) returnFocus();
      });
    },
    [],
  );
  return ({ currentTarget }) => {
    control.current = currentTarget;
  };
}
