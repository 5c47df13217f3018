import { parseAsString, useQueryStates } from "nuqs";
import { useState } from "react";
import type { Cause } from "@/lib/contract";

export interface Selection {
  /** The issue in the panel, as it was last listed. */
  readonly cause: Cause | null;
  /** ID of the lock in the URL. */
  readonly lock: string | null;
  /** The URL names an issue: on a phone it replaces the list. */
  readonly isOpen: boolean;
  /** The selected issue is no longer listed. */
  readonly isOver: boolean;
  /** Whether the lock is in the issue, or was when the issue was selected. */
  includes(resource: string): boolean;
  choose(id: string | null, history?: "push" | "replace"): void;
  chooseLock(id: string): void;
  /** Keeps the panel after its issue is resolved. */
  pin(): void;
}

/**
 * The issue in the URL, else the most urgent one. That stays while it lasts, so that a button does not switch to another lock just before it is
 * pressed. Only an issue that the user selected or worked in stays after its end.
 */
export function useChosen(causes: readonly Cause[]): Selection {
  const [{ cause: urlId, lock }, setUrl] = useQueryStates({ cause: parseAsString, lock: parseAsString });
  const [shown, setShown] = useState<Cause | null>(null);
  const [initialItems, setInitialItems] = useState<Cause["items"]>([]);
  const [isPinned, setIsPinned] = useState(false);
  const isKept = isPinned || causes.some((each) => each.id === shown?.id);
  const id = urlId ?? ((isKept ? shown : null) ?? causes[0])?.id;
  const listed = causes.find((each) => each.id === id);
  const cause = listed ?? (shown?.id === id ? shown : null);
  if (cause !== shown) setShown(cause);
  if (cause?.id !== shown?.id) setInitialItems(cause?.items ?? []);
  return {
    cause,
    lock,
    isOpen: urlId !== null,
    isOver: id !== undefined && listed === undefined,
    includes: (resource) =>
      cause?.trouble === null && [...initialItems, ...cause.items].some((item) => item.resource === resource),
    choose: (next, history = "replace") => {
      if (next === null) setShown(null);
      setIsPinned(false);
      void setUrl({ cause: next, lock: null }, { history });
    },
    chooseLock: (next) => void setUrl({ lock: next }),
    pin: () => setIsPinned(true),
  };
}
