import clsx from "clsx";
import { DropdownMenu } from "radix-ui";
import type { ComponentProps, ReactNode } from "react";

/** Classes for every kind of `DropdownMenu` item: action, link, radio and checkbox. */
export const MENU_ITEM =
  "flex min-h-8 cursor-pointer items-center gap-2 rounded-md px-2.5 py-1 data-[disabled]:cursor-not-allowed data-[highlighted]:bg-track data-[disabled]:text-mute";

/** The popup of a `DropdownMenu.Root`. It scrolls if it does not fit on the screen. */
export function MenuContent({ className, ...props }: ComponentProps<typeof DropdownMenu.Content>): ReactNode {
  return (
    <DropdownMenu.Portal>
      <DropdownMenu.Content
        align="end"
        sideOffset={6}
        collisionPadding={8}
        className={clsx(
          "z-50 max-h-(--radix-dropdown-menu-content-available-height) min-w-56 max-w-[min(24rem,90vw)] overflow-y-auto rounded-xl border border-line bg-raised p-1.5 text-ink shadow-float",
          className,
        )}
        {...props}
      />
    </DropdownMenu.Portal>
  );
}

export function MenuLabel({ children }: { readonly children: ReactNode }): ReactNode {
  return <DropdownMenu.Label className="px-2.5 pt-1.5 pb-0.5 text-[12.5px] text-mute">{children}</DropdownMenu.Label>;
}

export function MenuSeparator(): ReactNode {
  return <DropdownMenu.Separator className="my-1.5 h-px bg-line" />;
}
