/** The least distance of a dialog from the top of the window, in pixels. */
const TOP_MARGIN = 8;

/**
 * A ref for a part of a dialog whose text changes by itself. A dialog is centered, so it would grow at both ends. This
 * makes it grow at the top only, so that its buttons stay under the pointer.
 */
export function keepButtonsInPlace(part: HTMLElement | null): (() => void) | undefined {
  const dialog = part?.closest<HTMLElement>("[role=dialog]");
  if (!part || !dialog) return undefined;
  let firstHeight: number | undefined;
  const observer = new ResizeObserver(() => {
    firstHeight ??= part.offsetHeight;
    const room = Math.max(0, (window.innerHeight - dialog.offsetHeight) / 2 - TOP_MARGIN);
    // A dialog that fills the window scrolls instead.
    const shift = dialog.scrollHeight > dialog.clientHeight ? 0 : Math.min((part.offsetHeight - firstHeight) / 2, room);
    dialog.style.marginTop = `${-shift}px`;
  });
  observer.observe(part);
  return () => {
    observer.disconnect();
    dialog.style.marginTop = "";
  };
}
