import { Ellipsis } from "lucide-react";
import { DropdownMenu } from "radix-ui";
import { type FocusEvent, memo, type ReactNode, useRef, useState } from "react";
import { type LockState, readableKey } from "@/lib/contract";
import { Button } from "../../ui/button";
import { Link } from "../../ui/link";
import { MENU_ITEM, MenuContent } from "../../ui/menu";
import { REVIEW_PATH } from "../possible-locks";
import { listQuickActions, type QuickAction } from "../quick-actions";
import { useBlockedReason } from "../use-blocked-reason";
import { isPossibleLock } from "../verdicts";

/** A possible lock may be other data, so it leads to the review and has Force-expire in the menu. */
export const RowActions = memo(function RowActions({ lock }: { readonly lock: LockState }): ReactNode {
  const blocked = useBlockedReason(lock.resource);
  const name = readableKey(lock.resource);
  const actions = listQuickActions(lock).map((action) => ({
    ...action,
    disabledReason: blocked ?? action.disabledReason,
  }));
  const main = isPossibleLock(lock) ? undefined : actions.find(({ kind }) => kind === "force-expire");
  return (
    <span className="flex shrink-0 items-center justify-end gap-1">
      {main === undefined ? (
        <Link
          href={REVIEW_PATH}
          prefetch={false}
          aria-label={`Review ${name}`}
          className="px-2.5 font-semibold text-[13px] text-accent leading-7 underline-offset-4 hover:underline"
        >
          Review
        </Link>
      ) : (
        <Button
          size="small"
          aria-label={`${main.label} ${name}`}
          disabledReason={main.disabledReason}
          onClick={main.open}
        >
          {main.label}…
        </Button>
      )}
      <ActionMenu label={`More actions for ${name}`} actions={actions.filter((action) => action !== main)} />
    </span>
  );
});

/** Radix would do this itself, but it was not yet mounted when the key that opened the menu was pressed. */
function focusFirstItem({ target, currentTarget, relatedTarget }: FocusEvent): void {
  if (target !== currentTarget || currentTarget.contains(relatedTarget)) return;
  currentTarget.querySelector<HTMLElement>("[role=menuitem]:not([data-disabled])")?.focus({ preventScroll: true });
}

/** The menu is mounted only while it is open, because scrolling renders many rows. */
function ActionMenu({
  label,
  actions,
}: {
  readonly label: string;
  readonly actions: readonly QuickAction[];
}): ReactNode {
  const [isOpen, setIsOpen] = useState(false);
  const button = useRef<HTMLButtonElement>(null);
  const chosen = useRef<QuickAction | null>(null);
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
                key={action.kind}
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
