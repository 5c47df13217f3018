import { describe, expect, test } from "vitest";
import { decideHold, type HoldDecision, type HoldEvidence, NO_TTL } from "@/lib/api/actions/removal/hold-decision";
import type { KeyFate } from "@/lib/locks";

const PREVIEWED = 1_000_000;
const LATER = PREVIEWED + 5000;

/** What differs from a watched constant value whose expiry has moved from `PREVIEWED` to `LATER` on every node. */
type Given = Partial<Omit<HoldEvidence, "nodes">> & { readonly expiresAt?: number | null };
type Row = readonly [name: string, fates: readonly KeyFate[], given: Given, expected: HoldDecision];

const ENDED: HoldDecision = { kind: "ended" };
const UNCLEAR: HoldDecision = { kind: "unclear" };
const WITHOUT_TTL: Given = { expiresAt: NO_TTL, seenExpiry: [NO_TTL] };
const POLLED: Given = { wasWatched: false };

/** @param expiresAt what the nodes must compare as they delete, besides the value */
const verified = (expiresAt?: number[]): HoldDecision => ({ kind: "verified", expiresAt });
const unverified = (expiresAt?: number[]): HoldDecision => ({ kind: "unverified", expiresAt });

const RULES: Readonly<Record<string, readonly Row[]>> = {
  "refuses a hold that ended on every node": [
    ["a constant", ["ended", "ended", "ended"], {}, ENDED],
    ["even the engine's token", ["ended"], { scope: "engine" }, ENDED],
    ["even with expiry any", ["ended"], { seenExpiry: "any" }, ENDED],
    ["even with the same expiry", ["ended"], { expiresAt: PREVIEWED }, ENDED],
  ],
  "compares only the value for the engine's token or expiry any": [
    ["the token after a broken watch", ["gap"], { scope: "engine" }, verified()],
    ["the token, lost on some nodes", ["ended", "ended", "renewed"], { scope: "engine" }, verified()],
    ["expiry any after several writes", ["rewritten"], { seenExpiry: "any" }, verified()],
  ],
  "acts if an unbroken watch shows the same hold": [
    ["no write", ["unchanged"], WITHOUT_TTL, verified([NO_TTL])],
    ["a renewed unique value", ["renewed"], { scope: "unique" }, verified([LATER])],
    ["a renewed random value", ["renewed"], { scope: "random" }, verified([LATER])],
    ["a renewed reusable value", ["renewed"], { scope: "reusable" }, verified([LATER])],
    ["a traced constant", ["kept"], {}, verified([LATER])],
    ["on a quorum of nodes", ["kept", "kept", "ended"], {}, verified([LATER])],
    ["an unread expiry", ["kept"], { expiresAt: null }, verified([PREVIEWED])],
  ],
  "acts if the key expires at the previewed time": [
    ["after several writes", ["rewritten"], { expiresAt: PREVIEWED }, verified([PREVIEWED])],
    ["after a broken watch", ["gap"], { expiresAt: PREVIEWED }, verified([PREVIEWED])],
    ["without a watch", ["unwatched"], { ...POLLED, expiresAt: PREVIEWED }, verified([PREVIEWED])],
    ["within the rounding error", ["gap"], { expiresAt: PREVIEWED + 1 }, verified([PREVIEWED])],
  ],
  "refuses writes that may be a new hold, and a broken watch": [
    ["one write of a constant", ["renewed"], {}, UNCLEAR],
    ["one write without a TTL", ["renewed"], { ...WITHOUT_TTL, scope: "unique" }, UNCLEAR],
    ["several writes of a unique value", ["rewritten"], { scope: "unique" }, UNCLEAR],
    ["a write that tracking missed", ["unchanged"], { scope: "unique" }, UNCLEAR],
    ["the same hold on a minority", ["kept", "ended", "ended"], {}, UNCLEAR],
    ["a broken watch of a unique value", ["gap"], { scope: "unique" }, UNCLEAR],
    ["a broken watch without a TTL", ["gap"], WITHOUT_TTL, UNCLEAR],
    ["beyond the rounding error", ["gap"], { expiresAt: PREVIEWED + 2 }, UNCLEAR],
  ],
  "relies on value and expiry if no watch was possible": [
    ["a unique value may be renewed", ["unwatched"], { ...POLLED, scope: "unique" }, unverified()],
    ["a gap in a watch that was not promised", ["gap"], { ...POLLED, scope: "unique" }, unverified()],
    ["a command after a console's preview", ["unwatched"], { scope: "unique" }, unverified()],
    ["a constant with another expiry", ["unwatched"], POLLED, UNCLEAR],
    ["a random value with another expiry", ["unwatched"], { ...POLLED, scope: "random" }, UNCLEAR],
    ["no TTL", ["unwatched"], { ...POLLED, ...WITHOUT_TTL }, unverified([NO_TTL])],
    ["no preview", ["unwatched"], { ...POLLED, seenExpiry: undefined }, unverified([LATER])],
  ],
};

describe.each(Object.entries(RULES))("decideHold %s", (_rule, rows) => {
  test.each(rows)("%s", (_name, fates, { expiresAt = LATER, ...given }, expected) => {
    const nodes = fates.map((fate) => ({ fate, expiresAt }));
    const defaults = { scope: "constant", quorum: 2, seenExpiry: [PREVIEWED], wasWatched: true } as const;
    expect(decideHold({ ...defaults, ...given, nodes })).toEqual(expected);
  });
});
