import type { ReactNode } from "react";
import { describeUnnamedKeys, type LockDetail, resourceIdOf } from "@/lib/contract";
import { LockLink } from "../../clients/client-identity";

/** The other keys that may belong to the same work. */
export function RelatedKeys({ lock: { related } }: { readonly lock: LockDetail }): ReactNode {
  if (related === undefined) return null;
  return (
    <>
      <Row label="Its lock" names={related.locks} />
      <Row label="Same value" names={related.sameValue} rest={describeUnnamedKeys(related)} />
    </>
  );
}

interface RowProps {
  readonly label: string;
  readonly names: readonly string[];
  readonly rest?: string;
}

function Row({ label, names, rest = "" }: RowProps): ReactNode {
  if (names.length === 0 && rest === "") return null;
  return (
    <p className="flex flex-wrap gap-x-3">
      <span className="text-mute">{label}</span>{" "}
      {names.map((resource) => (
        <LockLink key={resource} lock={{ id: resourceIdOf(resource), resource }} />
      ))}{" "}
      {rest}
    </p>
  );
}
