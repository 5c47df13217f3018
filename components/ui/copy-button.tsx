import { Check, Copy } from "lucide-react";
import { type ReactNode, useEffect, useState } from "react";

const SHOWN_MS = 1500;

type Props = {
  /** A function is called on the click, for text that is long or changes. */
  readonly text: string | (() => string);
  /** Name of what is copied, for example "resource". */
  readonly what: string;
  readonly children?: ReactNode;
};

export function CopyButton({ text, what, children }: Props) {
  const [state, setState] = useState<"idle" | "copied" | "refused">("idle");
  useEffect(() => {
    if (state === "idle") return;
    const timer = setTimeout(() => setState("idle"), SHOWN_MS);
    return () => clearTimeout(timer);
  }, [state]);
  const copy = async () => {
    try {
      // `clipboard` is undefined on plain HTTP from another host, which throws here too.
      await navigator.clipboard.writeText(typeof text === "string" ? text : text());
      setState("copied");
    } catch {
      setState("refused"); // shown beside the button
    }
  };
  const Icon = state === "copied" ? Check : Copy;
  const result = (
    <span aria-live="polite" className={state === "refused" ? "text-bad" : "sr-only"}>
      {state === "copied" && `${what} copied`}
      {state === "refused" && "Clipboard unavailable: copy the text manually"}
    </span>
  );
  return (
    <button
      type="button"
      onClick={() => void copy()}
      title={`Copy ${what}`}
      className="inline-flex min-h-6 min-w-6 items-center justify-center gap-1 rounded-md px-1 align-middle font-sans text-[13px] text-mute hover:bg-hover hover:text-ink"
    >
      <Icon aria-hidden className="size-3.5" />
      {children ?? <span className="sr-only">Copy {what}</span>}
      {result}
    </button>
  );
}

/** Copies the page's URL, or its data as JSON. */
export function CopyView({ value }: { readonly value: object }) {
  return (
    <span className="inline-flex flex-wrap items-center gap-1">
      <CopyButton text={() => window.location.href} what="link">
        Copy link
      </CopyButton>
      <CopyButton text={() => JSON.stringify({ ...value, takenAt: undefined }, null, 2)} what="JSON">
        Copy JSON
      </CopyButton>
    </span>
  );
}
