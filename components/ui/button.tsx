"use client";

import clsx from "clsx";
import { type ComponentProps, type FocusEvent, type MouseEvent, useRef } from "react";
import { useFocusAfterRemoval } from "./return-focus";
import { useDisabledReason } from "./tooltip";

type Props = Omit<ComponentProps<"button">, "onFocus" | "onBlur" | "onPointerOver" | "onPointerLeave"> & {
  readonly look?: "plain" | "primary" | "danger" | "quiet" | "link";
  readonly size?: "small" | "medium";
  /** The label may wrap. */
  readonly isLong?: boolean;
  /**
   * Why the button is disabled. It stays in the tab order, and a tooltip has the reason.
   * A submit button shows the reason beside it instead.
   */
  readonly disabledReason?: string | null;
};

const LOOKS = {
  plain: "border-line bg-panel text-ink hover:bg-hover",
  primary: "border-accent bg-accent text-accent-ink hover:brightness-110",
  danger: "border-bad/50 bg-panel text-bad hover:bg-bad-soft",
  quiet: "border-transparent bg-transparent text-mute hover:bg-hover hover:text-ink",
  link: "min-h-6! border-0! px-0! text-[13px] text-accent underline-offset-4 hover:underline",
} as const;

const SIZES = { small: "min-h-7 px-2.5 text-[13px]", medium: "min-h-9 px-3 text-[13px] sm:min-h-8" } as const;

export function Button(given: Props) {
  const { look = "plain", size = "medium", isLong = false, disabledReason, className, onClick, ...props } = given;
  const isDisabled = typeof disabledReason === "string";
  const isSubmit = props.type === "submit";
  const { listeners, tooltip } = useDisabledReason(isSubmit ? null : disabledReason);
  const noteFocus = useFocusAfterRemoval();
  const onFocus = (event: FocusEvent): void => {
    noteFocus(event);
    listeners.onFocus(event);
  };
  const firstClickLabel = useRef<string | null>(null);
  const click = (event: MouseEvent<HTMLButtonElement>): void => {
    const label = event.currentTarget.textContent;
    if (event.detail <= 1) firstClickLabel.current = label;
    // The second click of a double click must not press what the first has put there, such as Start after Stop.
    const isUnintended = label !== firstClickLabel.current;
    if (isDisabled || isUnintended) event.preventDefault();
    else onClick?.(event);
    if (isDisabled) listeners.onClick(event);
  };
  const button = (
    <button
      type="button"
      {...props}
      {...listeners}
      {...(isDisabled ? { "aria-disabled": true, title: undefined, type: "button" as const } : {})}
      onFocus={onFocus}
      onClick={click}
      className={clsx(
        "inline-flex items-center justify-center gap-1.5 rounded-lg border font-semibold transition-colors",
        "disabled:cursor-default disabled:text-mute aria-disabled:cursor-not-allowed",
        "aria-disabled:border-line aria-disabled:bg-track aria-disabled:text-mute aria-disabled:hover:brightness-100",
        isLong ? "text-left" : "whitespace-nowrap",
        LOOKS[look],
        SIZES[size],
        className,
      )}
    >
      {props.children}
      {isDisabled && <span className="sr-only"> ({disabledReason})</span>}
    </button>
  );
  // The field that a form lacks may be out of sight. Screen readers get the reason from the button.
  return (
    <>
      {isDisabled && isSubmit && (
        <span
          aria-hidden
          data-disabled-reason
          className="wrap-anywhere min-w-20 flex-1 self-center text-right text-[13px] text-mute leading-4 first-letter:uppercase"
        >
          {disabledReason}
        </span>
      )}
      {button}
      {tooltip}
    </>
  );
}
