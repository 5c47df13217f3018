"use client";

import { AcquireDialog } from "../locks/acquire/acquire-dialog";
import { ActionDialog } from "../locks/actions/action-dialog";
import { KeySearchDialog } from "../locks/key-search";
import { isTyping } from "../locks/list/use-row-keys";
import { RequestReleaseDialog } from "../locks/request-release";
import { RuleDialog } from "../rules/rule-dialog";
import { useDocumentEvent } from "../ui/use-document-event";
import { CommandPalette } from "./command-palette";
import { HelpDialog } from "./help-dialog";
import { closeOverlay, openOverlay, useOverlay } from "./overlay";

/** Keys that open a dialog on every page. Separate from `Overlays`, which is suspended until the URL is known. */
export function OverlayKeys() {
  const isPaletteOpen = useOverlay()?.kind === "palette";
  useDocumentEvent("keydown", (event) => {
    if (isPaletteKey(event)) {
      event.preventDefault(); // Ctrl K focuses the address bar in some browsers
      if (isPaletteOpen) closeOverlay();
      else if (document.querySelector("[role='dialog']") === null) openOverlay({ kind: "palette" });
    } else if (event.key === "?" && !isTyping(event)) openOverlay({ kind: "help" });
  });
  return null;
}

export function Overlays() {
  const overlay = useOverlay();
  switch (overlay?.kind) {
    case undefined:
      return null;
    case "palette":
      return <CommandPalette />;
    case "help":
      return <HelpDialog />;
    case "action":
      return <ActionDialog verb={overlay.verb} items={overlay.items} onClose={closeOverlay} />;
    case "request-release":
      return <RequestReleaseDialog target={overlay.target} onClose={closeOverlay} />;
    case "rule":
      return <RuleDialog key={overlay.draft.pattern} draft={overlay.draft} />;
    case "key-search":
      return <KeySearchDialog text={overlay.text} onClose={closeOverlay} />;
    case "acquire":
      return <AcquireDialog resource={overlay.resource} isFixed={overlay.isFixed} />;
    default:
      return overlay satisfies never;
  }
}

/** Also works in text fields. */
function isPaletteKey(event: KeyboardEvent): boolean {
  return (event.ctrlKey || event.metaKey) && !event.altKey && !event.shiftKey && event.key.toLowerCase() === "k";
}
