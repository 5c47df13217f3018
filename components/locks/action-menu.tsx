import { Ellipsis } from "lucide-react";
import { DropdownMenu } from "radix-ui";
import { type FocusEvent, type ReactNode, useRef, useState } from "react";
import { MENU_ITEM, MenuContent } from "../ui/menu";
import type { QuickAction } from "./quick-actions";

export type MenuAction = Omit<QuickAction, "kind">;

/** Radix would do this itself, but it was not yet mounted when the key that opened the menu was pressed. */
function focusFirstItem({ target, currentTarget, relatedTarget }: FocusEvent): void {
  if (target !== currentTarget || currentTarget.contains(relatedTarget)) return;
  currentTarget.querySelector<HTMLElement>("[role=menuitem]:not([data-disabled])")?.focus({ preventScroll: true });
}

/** The menu is mounted only while it is open, because scrolling renders many rows. */
export function ActionMenu({
  label,
  actions,
}: {
  readonly label: string;
  readonly actions: readonly MenuAction[];
}): ReactNode {
  const [isOpen, setIsOpen] = useState(false);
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
      <button
        ref={button}
        type="button"
        aria-label={label}
        aria-haspopup="menu"
        aria-expanded={isOpen}
        onClick={() => setIsOpen(true)}
        className="grid size-7 place-items-center rounded-lg text-mute hover:bg-track hover:text-ink"
      >
        <Ellipsis aria-hidden className="size-4" />
      </button>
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
                <span>
                  {action.label}…
                  {action.disabledReason !== null && <span className="block text-[12px]">{action.disabledReason}</span>}
                </span>
              </DropdownMenu.Item>
            ))}
          </MenuContent>
        </DropdownMenu.Root>
      )}
    </span>
  );
}
