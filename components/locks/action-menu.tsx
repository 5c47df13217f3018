import { ChevronDown, Ellipsis } from "lucide-react";
import { DropdownMenu } from "radix-ui";
import { type FocusEvent, type ReactNode, useRef, useState } from "react";
import { Button } from "../ui/button";
import { MENU_ITEM, MenuContent } from "../ui/menu";
import type { QuickAction } from "./quick-actions";

export type MenuAction = Omit<QuickAction, "kind"> & {
  /** What it does. Such an entry has its label as given, since it may open no dialog. */
  readonly hint?: string;
};

/** Radix would do this itself, but it was not yet mounted when the key that opened the menu was pressed. */
function focusFirstItem({ target, currentTarget, relatedTarget }: FocusEvent): void {
  if (target !== currentTarget || currentTarget.contains(relatedTarget)) return;
  currentTarget.querySelector<HTMLElement>("[role=menuitem]:not([data-disabled])")?.focus({ preventScroll: true });
}

/** The menu is mounted only while it is open, because scrolling renders many rows. */
export function ActionMenu({
  label,
  actions,
  showsLabel = false,
}: {
  readonly showsLabel?: boolean;
  readonly label: string;
  readonly actions: readonly MenuAction[];
}): ReactNode {
  const [isOpen, setIsOpen] = useState(false);
  const Icon = showsLabel ? ChevronDown : Ellipsis;
  const button = useRef<HTMLButtonElement>(null);
  const chosen = useRef<MenuAction | null>(null);
  // The dialog opens after the focus is back on the button, so that it returns the focus there.
  const finish = (event: Event): void => {
    event.preventDefault();
    if (document.activeElement === document.body) button.current?.focus({ preventScroll: true });
    chosen.current?.open();
    chosen.current = null;
  };
  return (
    <span className="relative flex">
      <Button
        ref={button}
        look={showsLabel ? "plain" : "quiet"}
        size={showsLabel ? "medium" : "small"}
        aria-label={label}
        aria-haspopup="menu"
        aria-expanded={isOpen}
        onClick={() => setIsOpen(true)}
        className={showsLabel ? undefined : "w-7 px-0!"}
      >
        {showsLabel && label}
        <Icon aria-hidden className="size-4" />
      </Button>
      {isOpen && (
        <DropdownMenu.Root open modal={false} onOpenChange={setIsOpen}>
          <DropdownMenu.Trigger asChild>
            <span aria-hidden className="absolute inset-0" />
          </DropdownMenu.Trigger>

          <MenuContent
            aria-label={label}
            aria-labelledby={undefined}
            onFocus={focusFirstItem}
            onCloseAutoFocus={finish}
          >
            {actions.map((action) => (
              <DropdownMenu.Item
                key={action.label}
                disabled={action.disabledReason !== null}
                onSelect={() => {
                  chosen.current = action;
                }}
                className={MENU_ITEM}
              >
                <span className="wrap-anywhere">
                  {action.label}
                  {action.hint === undefined && "…"}
                  <span className="block text-[12px] text-mute">{action.disabledReason ?? action.hint}</span>
                </span>
              </DropdownMenu.Item>
            ))}
          </MenuContent>
        </DropdownMenu.Root>
      )}
    </span>
  );
}
