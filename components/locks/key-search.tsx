import { type ReactNode, useContext, useEffect, useEffectEvent, useLayoutEffect } from "react";
import {
  AUTOMATIC_SCAN_KEY_LIMIT,
  countOf,
  type FoundKey,
  formatDirectCommand,
  getLockPath,
  type KeySearchResult,
  lockWord,
  readableKey,
} from "@/lib/contract";
import { useForbiddenReason, useKeySearch } from "@/lib/web";
import { NodeText } from "../nodes/node-text";
import { DatabaseOffer } from "../overview/other-databases";
import { Button } from "../ui/button";
import { CliProgram } from "../ui/command-line";
import { CopyButton } from "../ui/copy-button";
import { Dialog } from "../ui/dialog";
import { Link } from "../ui/link";
import { closeOverlay } from "../ui/overlay";
import { Paged } from "../ui/paged";
import { WrappingName } from "../ui/resource-name";
import { Problem } from "../ui/states";
import { Hint } from "../ui/tooltip";
import { RefusedKeysButton } from "./trace/refused-keys";

type Props = {
  readonly text: string;
  /** What to scan without a click. */
  readonly autoScan?: "all" | "small_servers";
  /** Told whether keys are shown, so that nothing beside them says that there is no match. */
  readonly onFound?: (hasKeys: boolean) => void;
};

/** Offers a scan of all key names for a text that matches no listed lock. */
export function KeySearch(props: Props) {
  return props.text === "" ? null : <Search key={props.text} {...props} />;
}

export function KeySearchDialog({ text }: Pick<Props, "text">): ReactNode {
  return (
    <Dialog title="Key search" description="A matching key is not necessarily a lock.">
      <div className="-mx-4 -mt-4">
        <KeySearch autoScan="all" text={text} />
      </div>
    </Dialog>
  );
}

function Search({ text, autoScan, onFound }: Props) {
  const { result, isRunning, problem, start, cancel } = useKeySearch(text);
  const forbidden = useForbiddenReason("operator");
  const startScan = useEffectEvent((keyLimit?: number) => {
    if (forbidden === null && result === null && !isRunning) void start(keyLimit);
  });
  useEffect(() => {
    if (autoScan !== undefined) startScan(autoScan === "all" ? undefined : AUTOMATIC_SCAN_KEY_LIMIT);
  }, [autoScan]);
  const hasKeys = Boolean(result?.keys.length);
  useLayoutEffect(() => {
    onFound?.(hasKeys);
    return () => onFound?.(false);
  }, [hasKeys, onFound]);
  const startLabel = result?.nextCursor ? "Continue scan" : result?.complete ? "Scan again" : "Scan key names";
  return (
    <section aria-label="Key search" className="wrap-anywhere grid grid-cols-[minmax(0,1fr)] gap-3 p-4 text-left">
      <p>
        The key may have a prefix or be in another database.
        <Hint
          label="About the search"
          text={`A scan looks for ${readableKey(text)} in all key names, and reads no values. If a client is blocked right now, a trace can find the key that it is refused.`}
        />
      </p>
      <div className="flex flex-wrap items-center gap-3">
        <Button disabledReason={forbidden} onClick={isRunning ? cancel : () => start()}>
          {isRunning ? "Cancel scan" : startLabel}
        </Button>
        <RefusedKeysButton />
        {isRunning && <progress aria-label="Scan progress" value={result?.progress ?? undefined} />}
        <p aria-live="polite">{describeResult(result, isRunning)}</p>
      </div>
      <Problem text={problem} />
      {!isRunning &&
        result?.gaps.map(({ message }) => (
          <p key={message} className="rounded-lg bg-risk-soft px-3.5 py-2.5">
            {message}
          </p>
        ))}
      {result !== null && result.keys.length > 0 && (
        <Paged items={result.keys} what="keys">
          {(keys) => <FoundKeys keys={keys} />}
        </Paged>
      )}
    </section>
  );
}

function FoundKeys({ keys }: { readonly keys: readonly FoundKey[] }) {
  const withoutButton = keys.filter(({ otherDatabase }) => !otherDatabase || otherDatabase.offer.kind === "setting");
  return (
    <>
      <ul className="grid gap-2">
        {keys.map(({ id, resource, database, nodes, howToOpen, otherDatabase }) => (
          <li key={`${database} ${howToOpen === null} ${id}`}>
            {howToOpen === null ? (
              <Link
                href={getLockPath(id)}
                prefetch={false}
                onClick={closeOverlay}
                className="font-mono underline underline-offset-4"
              >
                <WrappingName text={readableKey(resource)} />
              </Link>
            ) : (
              <code>
                <WrappingName text={readableKey(resource)} />
              </code>
            )}{" "}
            <span className="text-mute">
              in database {database} on <NodeText>{nodes.join(", ")}</NodeText>
            </span>
            {otherDatabase && (
              <div className="mt-1.5 grid justify-items-start gap-1.5">
                {otherDatabase.offer.kind === "setting" ? (
                  <DirectCommand resource={resource} urls={otherDatabase.urls} />
                ) : (
                  <DatabaseOffer database={database} offer={otherDatabase.offer} path={getLockPath(id)} />
                )}
              </div>
            )}
          </li>
        ))}
      </ul>
      {[...new Set(withoutButton.flatMap(({ howToOpen }) => howToOpen ?? []))].map((step) => (
        <p key={step} className="text-mute">
          {step}
        </p>
      ))}
    </>
  );
}

function DirectCommand({ resource, urls }: { readonly resource: string; readonly urls: readonly string[] }): ReactNode {
  const command = formatDirectCommand(useContext(CliProgram), ["why", lockWord(resource)], urls);
  return (
    <>
      <p className="text-mute">To explain it now, run this on the console's host:</p>
      <div className="flex items-center gap-2 rounded-lg bg-track px-3 py-2">
        <code>{command}</code>
        <CopyButton text={command} what="command" />
      </div>
    </>
  );
}

function describeResult(result: KeySearchResult | null, isRunning: boolean): string {
  const count = result?.keys.length ?? 0;
  const found = `${countOf(count, "key")} found`;
  if (isRunning) return `Scanning: ${found}`;
  if (result === null) return "";
  if (!result.complete) return `Incomplete: ${found}`;
  return count === 0 ? "No match among the keys you have access to." : found;
}
