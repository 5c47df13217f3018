import { useEffect, useState } from "react";
import type { LockDetail } from "@/lib/api/contract";
import { type ApiError, asApiError, type TakeAwayVerb, type Timed, takeAway, useCluster } from "@/lib/web";
import { lockWord } from "../../ui/command-line";
import { SelectField } from "../../ui/field";
import { ReasonedForm } from "../../ui/reasoned-form";
import { useBlockedReason } from "../use-blocked-reason";
import { Cautions } from "./cautions";
import { Consequences, OldHolder } from "./consequences";
import { holderOptions, REASONS, type TakeAwayAnswer } from "./take-away";
import { TakeAwayResult, TakeAwayTrouble } from "./take-away-result";

type Props = {
  readonly verb: TakeAwayVerb;
  readonly lock: Timed<LockDetail>;
  /** Tokens seen on the nodes, the holder's first. */
  readonly tokens: readonly string[];
  readonly onLookAgain: () => void;
};

type Step =
  | { readonly kind: "looking" }
  | { readonly kind: "failed"; readonly error: ApiError }
  | { readonly kind: "deciding"; readonly preview: TakeAwayAnswer }
  | { readonly kind: "acting"; readonly preview: TakeAwayAnswer }
  | { readonly kind: "done"; readonly preview: TakeAwayAnswer; readonly result: TakeAwayAnswer };

/** The API requires a reason. A dry run is not recorded. */
const DRY_RUN_REASON = "dry run: what would happen";

export function TakeAwaySteps({ verb, lock, tokens, onLookAgain }: Props) {
  const { id, resource } = lock;
  const blocked = useBlockedReason(resource);
  const isProduction = useCluster().data?.environment === "production";
  const [fingerprint, setFingerprint] = useState(tokens[0] ?? null);
  const [tokensSeen] = useState(tokens);
  const [step, setStep] = useState<Step>({ kind: "looking" });
  const [ignoresExpiry, setIgnoresExpiry] = useState(false);
  const seenExpiry = "preview" in step ? step.preview.answer.expiry : undefined;
  const expiry = ignoresExpiry ? "any" : seenExpiry;
  useEffect(() => {
    if (fingerprint === null) return;
    let isCurrent = true;
    setStep({ kind: "looking" });
    send(verb, id, { fingerprint, reason: DRY_RUN_REASON, dryRun: true }).then(
      (preview) => isCurrent && setStep({ kind: "deciding", preview }),
      (cause) => isCurrent && setStep({ kind: "failed", error: asApiError(cause) }),
    );
    return () => {
      isCurrent = false;
    };
  }, [verb, id, fingerprint]);
  const act = async (preview: TakeAwayAnswer, reason: string) => {
    if (fingerprint === null) return;
    setStep({ kind: "acting", preview });
    try {
      setStep({ kind: "done", preview, result: await send(verb, id, { fingerprint, expiry, reason, dryRun: false }) });
    } catch (cause) {
      setStep({ kind: "failed", error: asApiError(cause) });
    }
  };

  if (fingerprint === null) return <p>No node holds a token of this lock any more: there is nothing to take away.</p>;
  switch (step.kind) {
    case "looking":
      return <p role="status">Asking every node what would happen…</p>;
    case "failed":
      return <TakeAwayTrouble error={step.error} onLookAgain={onLookAgain} />;
    case "done":
      return <TakeAwayResult verb={verb} preview={step.preview} result={step.result} />;
    case "deciding":
    case "acting":
      return (
        <div className="grid grid-cols-[minmax(0,1fr)] gap-4">
          <TokenChoice tokens={tokensSeen} chosen={fingerprint} onChoose={setFingerprint} />
          <Cautions answer={step.preview.answer} />
          {step.preview.answer.warnings?.some(({ kind }) => kind === "constant_value") && (
            <label className="flex items-center gap-2">
              <input
                type="checkbox"
                checked={ignoresExpiry}
                onChange={(event) => setIgnoresExpiry(event.target.checked)}
              />
              Ignore the expiry: act even if the lock was renewed or has a new holder
            </label>
          )}
          <Consequences given={step.preview} />
          <OldHolder given={step.preview} verb={verb} />
          <ReasonedForm
            hint="Kept in the audit record, with every node’s answer."
            confirmation={isProduction ? { expected: resource, what: "the resource's name" } : null}
            blocked={blocked ?? (step.kind === "acting" ? "the nodes are being asked" : null)}
            action={
              verb === "revoke" ? { label: "Revoke", look: "primary" } : { label: "Force-expire", look: "danger" }
            }
            templates={REASONS}
            commands={[[verb, lockWord(resource), ...holderOptions(fingerprint, expiry)]]}
            retreat="Leave it alone"
            onAct={(reason) => void act(step.preview, reason)}
          />
        </div>
      );
    default:
      return step satisfies never;
  }
}

async function send(...asked: Parameters<typeof takeAway>): Promise<TakeAwayAnswer> {
  return { answer: await takeAway(...asked), takenAt: performance.now() };
}

type TokenProps = {
  readonly tokens: readonly string[];
  readonly chosen: string;
  readonly onChoose: (fingerprint: string) => void;
};

function TokenChoice({ tokens, chosen, onChoose }: TokenProps) {
  if (tokens.length < 2) {
    return (
      <p>
        Token <code className="rounded bg-track px-1 py-0.5">{chosen}</code>: a key with another value is left alone.
      </p>
    );
  }
  return (
    <SelectField
      label="Token"
      hint="Several tokens share the nodes; only the chosen one is touched."
      value={chosen}
      onChange={onChoose}
      className="font-mono"
    >
      {tokens.map((token) => (
        <option key={token}>{token}</option>
      ))}
    </SelectField>
  );
}
