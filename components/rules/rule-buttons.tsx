import { type Rule, readableKey } from "@/lib/contract";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { Button } from "../ui/button";
import { openOverlay } from "../ui/overlay";
import { useAct } from "../ui/use-act";
import { markPatterns } from "./mark-pattern";
import { RuleDialog } from "./rule-dialog";
import { RULE_LABELS } from "./rule-form";

export function MarkButtons({ pattern }: { readonly pattern: string }) {
  const { isBusy, act } = useAct();
  const blocked = useBlockedReason(null, "admin") ?? (isBusy ? "saving" : null);
  return (
    <span className="inline-flex flex-wrap gap-1.5">
      {(["locks", "not_locks"] as const).map((kind) => (
        <Button
          key={kind}
          size="small"
          title={`Mark ${readableKey(pattern)} as ${RULE_LABELS[kind].toLowerCase()}`}
          disabledReason={blocked}
          onClick={({ detail: clickCount }) => {
            // The second click of a double-click may hit the row that has moved into this place.
            if (clickCount <= 1) act(() => markPatterns([pattern], kind));
          }}
        >
          Mark as {RULE_LABELS[kind].toLowerCase()}
        </Button>
      ))}
    </span>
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
