import { CircleDashed } from "lucide-react";
import { countOf } from "@/lib/contract";
import { Link } from "../ui/link";

export const REVIEW_PATH = "/locks?show=possible";

export function ReviewLink({ count }: { readonly count: number }) {
  return (
    <Link
      href={REVIEW_PATH}
      className="inline-flex min-h-6 items-center font-semibold text-accent underline underline-offset-4"
    >
      Review {countOf(count, "possible lock")}
    </Link>
  );
}

/** @param isReviewing the list below shows them, so it needs instructions instead of a link */
export function PossibleLocksNotice({
  count,
  isReviewing = false,
}: {
  readonly count: number;
  readonly isReviewing?: boolean;
}) {
  if (count === 0) return null;
  return (
    <section
      aria-label="Possible locks"
      className="grid justify-items-start gap-1 rounded-xl border border-line bg-panel px-4 py-3"
    >
      <p className="flex items-center gap-2 font-semibold text-[15px]">
        <CircleDashed aria-hidden className="size-4 shrink-0" />
        {isReviewing ? countOf(count, "possible lock") : <ReviewLink count={count} />}
      </p>
      <p className="text-mute">
        Possible locks may be sessions, tokens or other data. They raise no issues or alerts until they are confirmed.
        {isReviewing && " Mark a name pattern as “Locks” or “Not locks” to decide for all matching keys."}
      </p>
    </section>
  );
}
