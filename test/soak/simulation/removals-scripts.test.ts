import { test } from "vitest";
import { expectNoFindings } from "@/test/support/scorecard/removals/check";
import { ALL_SETUPS, checkPairs, checkSingleEvents } from "@/test/support/scorecard/removals/placements";
import { SEED } from "@/test/support/seed";

const TIMEOUT = { timeout: 4 * 3_600_000 };
/** Of the confirmations. Some setups are exactly the cases of docs/limits.md. */
const EXCEPTED_SHARE_MAX = 0.1;
/** There are millions of pairs, which would take days. */
const PAIRS = 30_000;

test("removals are true with any single event, in every setup", TIMEOUT, async () => {
  await expectNoFindings(await checkSingleEvents(ALL_SETUPS), EXCEPTED_SHARE_MAX);
});

test(`removals are true in a sample of ${PAIRS} pairs of events`, TIMEOUT, async () => {
  await expectNoFindings(await checkPairs(SEED, PAIRS), EXCEPTED_SHARE_MAX);
});
