import type { ReactNode } from "react";
import { getLockPath, type RestartCheck, readableKey } from "@/lib/contract";
import { Link } from "../ui/link";
import { WrappingName } from "../ui/resource-name";

const ANSWERS = { yes: "yes", not_yet: "not yet", unknown: "unknown" } as const;
const NAMES_MAX = 3;

type Props = { readonly check: RestartCheck | undefined };

/** The answer in a few words, for a node's column or disc. */
export function labelRestartCheck(check: RestartCheck | undefined): { readonly text: string; readonly title: string } {
  const names = check?.locks.slice(0, NAMES_MAX).map(({ resource }) => readableKey(resource)) ?? [];
  return {
    text: `Restart: ${check === undefined ? "…" : ANSWERS[check.answer]}`,
    title: `Can it restart without its data? ${check?.summary ?? "Checking…"} ${names.join(", ")}`.trim(),
  };
}

/** The answer with its reasons and the first locks, for a node's details. */
export function RestartLine({ check }: Props): ReactNode {
  const named = check?.locks.slice(0, NAMES_MAX) ?? [];
  const more = (check?.lockCount ?? 0) - named.length;
  return (
    <p className="wrap-anywhere mt-2 text-[13.5px]">
      <b>Can it restart without its data?</b> {check?.summary ?? "Checking…"} {check?.notes.join(" ")}
      {named.map(({ id, resource }, index) => (
        <span key={id}>
          {index > 0 && ", "}
          <Link href={getLockPath(id)} className="font-mono underline">
            <WrappingName text={readableKey(resource)} />
          </Link>
        </span>
      ))}
      {named.length > 0 && more > 0 && ` and ${more.toLocaleString("en-US")} more`}
    </p>
  );
}
