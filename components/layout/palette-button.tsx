import { Search } from "lucide-react";
import { useClusters } from "../clusters/clusters-context";
import { openOverlay } from "../ui/overlay";
import { CommandPalette } from "./command-palette";

export function PaletteButton() {
  // The cluster's name needs the room.
  const labelLook = useClusters().current === null ? "max-xl:hidden" : "hidden";
  return (
    <button
      type="button"
      aria-keyshortcuts="Control+K Meta+K"
      title="Search pages, locks, nodes and actions (Ctrl K or ⌘ K)"
      onClick={() => openOverlay(<CommandPalette />)}
      className="relative inline-flex min-h-8 min-w-8 items-center justify-center gap-2 rounded-lg border border-line bg-panel px-2 text-[13px] text-mute hover:bg-hover hover:text-ink"
    >
      <Search aria-hidden className="size-4" />
      <span className="sr-only">Search pages, locks, nodes and actions</span>
      <span aria-hidden className={labelLook}>
        Search
      </span>
      <kbd aria-hidden className={`font-sans text-[11.5px] ${labelLook}`}>
        Ctrl K
      </kbd>
    </button>
  );
}
