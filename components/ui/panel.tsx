import { type ReactNode, useId } from "react";
import { Link } from "./link";

type Props = {
  readonly title: ReactNode;
  /** Shown to the right of the title. */
  readonly aside?: ReactNode;

  readonly children: ReactNode;
};

export function Panel({ title, aside, children }: Props) {
  const id = useId();
  return (
    <section aria-labelledby={id} className="min-w-0 rounded-xl border border-line bg-panel">
      <div className="flex min-h-11 flex-wrap items-center justify-between gap-x-4 gap-y-1 px-4 pt-2.5">
        <h2 id={id} className="font-semibold text-[13px] text-mute">
          {title}
        </h2>
        {aside}
      </div>
      <div className="px-4 pt-1 pb-4">{children}</div>
    </section>
  );
}

/** Link to the page with the whole list, for `aside`. */
export function PanelLink({ href, children }: { readonly href: string; readonly children: ReactNode }) {
  return (
    <Link
      href={href}
      className="inline-flex min-h-6 items-center font-semibold text-[13px] text-accent underline-offset-4 hover:underline"
    >
      {children}
    </Link>
  );
}

type Waiting =
  | { readonly kind: "loading" }
  | { readonly kind: "failed"; readonly error: { readonly message: string; readonly nextStep: string } };

/** Shown in a panel while loading, and after a failed request. @param what is being loaded, for example "locks" */
export function PanelWaiting({ state, what }: { readonly state: Waiting; readonly what: string }) {
  if (state.kind === "loading") {
    return (
      <p role="status" aria-label={`Loading ${what}`} className="text-mute">
        Loading…
      </p>
    );
  }
  return (
    <p role="alert">
      <b className="text-bad">{state.error.message}</b> {state.error.nextStep}
    </p>
  );
}
