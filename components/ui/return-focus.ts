const ROW = "[data-row], tr, li";
const FOCUSABLE = "a[href], button:not([disabled]), input:not([disabled])";

/**
 * Remembers where the focus is.
 *
 * @returns a function that puts it back. If that element has gone, as the button of a removed lock does, the focus goes to the next
 * row, or else to the nearest part of the page that is left.
 */
export function rememberFocus(): () => void {
  const element = document.activeElement;
  if (!(element instanceof HTMLElement)) return () => undefined;
  const nextRow = element.closest(ROW)?.nextElementSibling;
  const places = nextRow ? [nextRow] : [];
  for (let parent = element.parentElement; parent !== null; parent = parent.parentElement) places.push(parent);
  return () => {
    if (element.isConnected) return element.focus();
    for (const place of places.filter(({ isConnected }) => isConnected)) {
      const target = place.querySelector<HTMLElement>("[data-row-link]") ?? place.querySelector<HTMLElement>(FOCUSABLE);
      if (target) return target.focus({ preventScroll: true });
    }
  };
}
