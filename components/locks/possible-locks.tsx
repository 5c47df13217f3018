import { CircleDashed } from "lucide-react";
import type { ReactNode } from "react";
import { countOf, type ReviewGroup, type ReviewSign } from "@/lib/contract";
import { QuickConfirm } from "../discovery/quick-confirm";
import { Link } from "../ui/link";
import { ResourceName } from "../ui/resource-name";
import { RefusedKeysButton } from "./trace/refused-keys";

export const REVIEW_PATH = "/discovery";
const SUSPECTS_SHOWN = 3;

const SIGNS: Readonly<Record<ReviewSign, string>> = {
  accessed: "Another client keeps accessing it, and may be waiting.",
  renewed_long: "Renewed for minutes without a release. Its holder may be hung.",
  expiring: "Keeps expiring and being taken again. Its TTL may be too short.",
};

type Props = {
  readonly count: number;
  /** Those with a sign of trouble are named. */
  readonly groups?: readonly ReviewGroup[];
  /** Nothing on the page is more urgent. */
  readonly isPrimary?: boolean;
};

export function PossibleLocksNotice({ count, groups = [], isPrimary = false }: Props): ReactNode {
  if (count === 0) return null;
  // One of each pattern first, so that no pattern hides the others.
  const suspects = groups
    .flatMap(({ examples }) => examples.flatMap(({ sign, ...lock }, place) => (sign ? { ...lock, sign, place } : [])))
    .sort((a, b) => a.place - b.place);
  return (
    <section
      aria-label="Possible locks"
      className="grid justify-items-start gap-1 rounded-xl border border-line bg-panel px-4 py-3"
    >
      <p className="flex items-center gap-2 font-semibold text-[15px]">
        <CircleDashed aria-hidden className="size-4 shrink-0" />
        <Link href={REVIEW_PATH} className="inline-flex min-h-6 items-center text-accent underline underline-offset-4">
          Review {countOf(count, "possible lock")}
        </Link>
      </p>
      <p className="text-mute">
        Possible locks may be sessions, tokens or other data. They raise no issues or alerts until they are confirmed.
      </p>
      <QuickConfirm groups={groups} isPrimary={isPrimary} />
      {suspects.length > 0 && (
        <>
          <ul className="wrap-anywhere mb-1 grid gap-1">
            {suspects.slice(0, SUSPECTS_SHOWN).map(({ id, resource, sign }) => (
              <li key={id} className="line-clamp-4">
                <Link
                  href={`/locks/${id}`}
                  prefetch={false}
                  className="mr-1 font-semibold underline underline-offset-4"
                >
                  <ResourceName name={resource} />
                </Link>{" "}
                {SIGNS[sign]}
              </li>
            ))}
            {suspects.length > SUSPECTS_SHOWN && <li className="text-mute">The review has more like these.</li>}
          </ul>
          <RefusedKeysButton size="small" />
        </>
      )}
    </section>
  );
}
