import type { Rule } from "@/lib/contract";
import { Store, type TakeAwayVerb, useStore } from "@/lib/web";
import type { ActionItem } from "../locks/actions/targets";
import type { ReleaseTarget } from "../locks/request-release";

/** Initial values of the rule dialog. With an `id`, that rule is edited. */
export type RuleDraft = Pick<Rule, "pattern" | "kind"> & Partial<Rule>;

/** Dialogs that can be opened on every page, one at a time. */
export type Overlay =
  | { readonly kind: "palette" }
  | { readonly kind: "help" }
  | { readonly kind: "action"; readonly verb: TakeAwayVerb; readonly items: readonly ActionItem[] }
  | { readonly kind: "request-release"; readonly target: ReleaseTarget }
  | { readonly kind: "rule"; readonly draft: RuleDraft }
  | { readonly kind: "key-search"; readonly text: string }
  /** @param resource initial value @param isFixed the user cannot change it */
  | { readonly kind: "acquire"; readonly resource: string; readonly isFixed?: boolean };

const current = new Store<Overlay | null>(() => null);

/** Opens a dialog and closes the one that is open. */
export function openOverlay(overlay: Overlay): void {
  current.set(overlay);
}

export function closeOverlay(): void {
  current.set(null);
}

export function useOverlay(): Overlay | null {
  return useStore(current, null);
}
