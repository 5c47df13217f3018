import clsx from "clsx";
import type { ReactNode } from "react";

const TONES = {
  plain: "border-line text-mute",
  ok: "border-transparent bg-ok-soft text-ok",
  risk: "border-risk bg-risk-soft text-risk",
  alarm: "border-bad bg-bad text-bad-ink font-semibold",
  bad: "border-transparent bg-bad-soft text-bad",
  unk: "border-transparent bg-unk-soft text-unk",
} as const;

export type Tone = keyof typeof TONES;

type Props = { readonly tone?: Tone; readonly isSmall?: boolean; readonly children: ReactNode };

export function Badge({ tone = "plain", isSmall = false, children }: Props) {
  return (
    <span
      className={badgeLook(tone, clsx("shrink-0", isSmall ? "px-1.5 text-[11.5px]" : "px-2.5 py-0.5 text-[12.5px]"))}
    >
      {children}
    </span>
  );
}

/** Class names of a badge, for links and buttons that look like one. */
export function badgeLook(tone: Tone, className?: string): string {
  return clsx("inline-flex items-center gap-1.5 whitespace-nowrap rounded-full border", className, TONES[tone]);
}
