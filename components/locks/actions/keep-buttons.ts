/** The least distance of a dialog from the top of the window, in pixels. */
const TOP_MARGIN = 8;

/**
 * A ref for a part of a dialog whose text changes by itself. A dialog is centered, so it would grow at both ends. This
 * makes it grow at the top only, so that its buttons stay under the pointer.
 */
export function keepButtonsInPlace(part: HTMLElement | null): (() => void) | undefined {
  const dialog = part?.closest<HTMLElement>("[role=dialog]");
  if (!part || !dialog) return undefined;
  let height: number | null = null;
  let shift = 0;
  const observer = new ResizeObserver(() => {
    const growth = part.offsetHeight - (height ?? part.offsetHeight);
    height = part.offsetHeight;
    // A dialog that fills the window scrolls instead.
    if (dialog.scrollHeight > dialog.clientHeight) shift = 0;
    else shift += Math.min(growth / 2, dialog.getBoundingClientRect().top - TOP_MARGIN);
    dialog.style.marginTop = `${-shift}px`;
  });
  observer.observe(part);
  return () => {
    observer.disconnect();
    dialog.style.marginTop = "";
  };
}
