"use client";

import { isTyping } from "../locks/list/use-row-keys";
import { closeOverlay, openOverlay, useOverlay } from "../ui/overlay";
import { useDocumentEvent } from "../ui/use-document-event";
import { CommandPalette } from "./command-palette";
import { HelpDialog } from "./help-dialog";

/** Keys that open a dialog on every page. Separate from `Overlay`, which is suspended until the URL is known. */
export function OverlayKeys() {
  const isPaletteOpen = useOverlay()?.type === CommandPalette;
  useDocumentEvent("keydown", (event) => {
    if (isPaletteKey(event)) {
      event.preventDefault(); // Ctrl K focuses the address bar in some browsers
      if (isPaletteOpen) closeOverlay();
      else if (document.querySelector("[role='dialog']") === null) openOverlay(<CommandPalette />);
    } else if (event.key === "?" && !isTyping(event)) openOverlay(<HelpDialog />);
  });
  return null;
}

/** Also works in text fields. */
function isPaletteKey(event: KeyboardEvent): boolean {
  return (event.ctrlKey || event.metaKey) && !event.altKey && !event.shiftKey && event.key.toLowerCase() === "k";
}
