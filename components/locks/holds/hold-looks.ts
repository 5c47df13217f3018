import { CircleQuestionMark, Gavel, Hand, type LucideIcon, ServerCrash, ShieldBan, Unplug } from "lucide-react";
import type { Hold, Severity } from "@/lib/contract";
import type { MarkKind, PinKind } from "./hold-lanes";

export interface PinLook {
  readonly word: string;
  readonly icon: LucideIcon;
  readonly color: string;
}

/** The shapes differ, so that color is not needed to tell them apart. */
export const MARK_LOOKS: Readonly<Record<MarkKind, { readonly word: string; readonly look: string }>> = {
  held: { word: "held", look: "inset-y-[24%] rounded-[2px] border-panel border-r bg-edge" },
  current: { word: "held now", look: "inset-y-[24%] rounded-[2px] bg-(--status)" },
  waiting: { word: "waiting", look: "top-1/2 h-0.5 -translate-y-1/2 bg-edge" },
  expired: { word: "expired", look: "@container inset-y-[12%] rounded-[2px] border-panel border-r bg-risk" },
  late: { word: "not yet released", look: "inset-y-[24%] border border-risk border-l-0 border-dashed" },
  valid: {
    word: "holder may rely on it",
    look: "inset-y-[24%] border border-risk border-l-0 border-dotted bg-risk-soft",
  },
  possible_overlap: { word: "both may rely on it", look: "inset-y-[24%] border border-risk hatch" },
  overlap: { word: "two holders", look: "inset-y-[24%] border border-bad hatch-bad" },
};

export const ISSUE_LOOKS: Readonly<Record<Severity, string>> = {
  warning: "inset-y-[38%] bg-risk",
  critical: "inset-y-[22%] rounded-full bg-bad",
};

export const PIN_LOOKS: Readonly<Record<PinKind, PinLook>> = {
  force_expired: { word: "force-expired", icon: Gavel, color: "text-ink" },
  revoked: { word: "revoked", icon: ShieldBan, color: "text-ink" },
  lost: { word: "lost", icon: ServerCrash, color: "text-bad" },
  unknown: { word: "end unknown", icon: CircleQuestionMark, color: "text-unk" },
  disconnected: { word: "holder disconnected", icon: Unplug, color: "text-bad" },
};

export const ACTION_LOOKS: Readonly<Record<Hold["actions"][number]["action"], PinLook>> = {
  force_expire: PIN_LOOKS.force_expired,
  revoke: PIN_LOOKS.revoked,
  request_release: { word: "release requested", icon: Hand, color: "text-ink" },
};
