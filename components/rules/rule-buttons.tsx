import { BookmarkCheck } from "lucide-react";
import type { ReactNode } from "react";
import { type Rule, readableKey } from "@/lib/contract";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { Button } from "../ui/button";
import { openOverlay } from "../ui/overlay";
import { useAct } from "../ui/use-act";
import { declareIntent, markPattern } from "./mark-pattern";
import { RuleDialog } from "./rule-dialog";
import { INTENTS, type Intent, RULE_LABELS } from "./rule-form";

export function MarkButtons({ pattern }: { readonly pattern: string }) {
  const { isBusy, act } = useAct();
  const blocked = useBlockedReason(null, "admin") ?? (isBusy ? "saving" : null);
  return (
    <span className="inline-flex shrink-0 gap-1.5">
      {(["locks", "not_locks"] as const).map((kind) => (
        <Button
          key={kind}
          size="small"
          title={`Mark ${readableKey(pattern)} as ${RULE_LABELS[kind].toLowerCase()}`}
          disabledReason={blocked}
          onClick={({ detail: clickCount }) => {
            // The second click of a double-click may hit the row that has moved into this place.
            if (clickCount <= 1) act(() => markPattern(pattern, kind));
          }}
        >
          {RULE_LABELS[kind]}
        </Button>
      ))}
    </span>
  );
}

type IntentProps = {
  readonly intent: Intent;
  readonly pattern: string;
  /** A lock that the pattern matches. */
  readonly lock?: { readonly resource: string; readonly rule?: Rule | null };
};

/** Answers a warning with a rule which says that the behavior is intended. */
export function IntentButton({ intent, pattern, lock }: IntentProps): ReactNode {
  const { isBusy, act } = useAct();
  const blocked = useBlockedReason(lock?.resource, "admin") ?? (isBusy ? "saving" : null);
  return (
    <Button
      title={`Saves a rule for ${readableKey(pattern)}. ${INTENTS[intent].effect}`}
      disabledReason={blocked}
      onClick={() => act(() => declareIntent(pattern, intent, lock?.rule ?? null))}
    >
      <BookmarkCheck aria-hidden className="size-4" />
      {INTENTS[intent].label}
    </Button>
  );
}

export function AddRuleButton({ pattern = "" }: { readonly pattern?: string }) {
  const blocked = useBlockedReason(null, "admin");
  return (
    <Button
      size="small"
      disabledReason={blocked}
      onClick={() => openOverlay(<RuleDialog draft={{ pattern, kind: "locks" }} />)}
    >
      Add rule…
    </Button>
  );
}

export function EditRuleButton({ rule }: { readonly rule: Rule }) {
  const blocked = useBlockedReason(null, "admin");
  return (
    <Button size="small" disabledReason={blocked} onClick={() => openOverlay(<RuleDialog draft={rule} />)}>
      Edit rule…
    </Button>
  );
}
