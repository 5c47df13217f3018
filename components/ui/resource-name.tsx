import { Fragment, type ReactNode } from "react";
import { readableKey } from "@/lib/contract";

/** A key name or pattern, escaped so that different names never look identical. */
export function ResourceName({ name }: { readonly name: string }) {
  return (
    <span className="wrap-anywhere font-mono">
      <WrappingName text={readableKey(name)} />
    </span>
  );
}

/**
 * Lets an escaped name, or a text with names, wrap after separators. It adds no character to what is copied or searched.
 * Give its parent `wrap-anywhere` for parts that are longer than a line.
 */
export function WrappingName({ text }: { readonly text: string }): ReactNode {
  return splitAfterSeparators(text).map((part, index) => (
    // biome-ignore lint/suspicious/noArrayIndexKey: the parts of one name never change their order
    <Fragment key={index}>
      {index > 0 && <span className="wrap-point" />}
      {part}
    </Fragment>
  ));
}

/** A dot between digits belongs to its number. */
export function splitAfterSeparators(text: string): string[] {
  return text.split(/(?<=[:/|_.#@=-])(?=[\p{L}\p{N}{])(?!(?<=\d\.)\d)/u);
}
