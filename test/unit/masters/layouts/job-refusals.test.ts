import { expect, test } from "vitest";
import { describeSkipped, type MatchesPreview, planMatches } from "@/lib/contract";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";

const HEX = "8f3a91c21b774d0ab8f3a91c25b77d0a";
const JOB = "0123456789abcdef01234567";

/** A key without a value is a hash with one job. */
function findRefusal(key: string, value: string | null = null, hasExpiry = true): string | undefined {
  const content =
    value === null
      ? { type: "hash", elements: { size: 1, words: [JOB, "1764550000.5"] } }
      : { type: "string", elements: null };
  const release = KNOWN_LAYOUTS.identify({ key, value, hasExpiry, ...content })?.release();
  return release?.kind === "refused" ? release.reason : undefined;
}

test("the job lock of BullMQ's Python worker is refused outright only under the default prefix", () => {
  expect(findRefusal("bull:mail:17:lock", `${HEX}:3`)).toContain("runs it a second time");
  // A removal refuses this one too, unless the operator says that it is a lock.
  expect(findRefusal("{shop}:mail:17:lock", `${HEX}:3`)).toBeUndefined();
});

test.each([
  ["shop:orders:17:lock", HEX],
  ["shop:orders:17:lock", `${HEX}:1764550000`],
  ["shop:orders:17:lock", `${HEX}:140737353971520`],
  ["orders:17:lock", `${HEX}:3`],
  ["lock:shop:orders:17", `${HEX}:3`],
])("the hand-written lock %s with the value %s is not refused", (key, value) => {
  expect(findRefusal(key, value)).toBeUndefined();
});

test.each([
  [`uniquejobs:${HEX}:LOCKED`, null, `new.delete_by_digest("uniquejobs:${HEX}")`],
  [`uniquejobs:${HEX}:RUN:LOCKED`, null, `new.delete_by_digest("uniquejobs:${HEX}:RUN")`],
  [`uniquejobs:${HEX}:EXISTS`, JOB, `del(digest: "uniquejobs:${HEX}")`],
  [
    'uniquejobs:"#{`x`}\\\né:LOCKED',
    null,
    String.raw`new.delete_by_digest("uniquejobs:\x22\x23{\x60x\x60}\x5c\x0a\xc3\xa9")`,
  ],
])("the refusal of %j has the gem's call, with the digest as plain text", (key, value, call) => {
  for (const hasExpiry of [true, false])
    expect(findRefusal(key, value, hasExpiry)).toContain(`\`SidekiqUniqueJobs::Digests.${call}\``);
});

test("a preview of twelve unique jobs gives the reason once, and the call for each digest", () => {
  const digests = Array.from({ length: 12 }, (_, index) => `uniquejobs:${HEX}${index}`);
  const matches = digests.map((digest) => ({ resource: `${digest}:LOCKED`, holder: { fingerprint: "00000000" } }));
  const dryRuns = matches.map(
    ({ resource }) =>
      [resource, { answer: null, error: { code: "layout_refused", message: findRefusal(resource) } }] as const,
  );
  const preview = { matches, dryRuns: new Map(dryRuns), rechecked: matches } as unknown as MatchesPreview;
  const text = planMatches(preview, ["stuck"], null, {}).skipped.map(describeSkipped).join();
  expect(text.match(/must change together/g)).toHaveLength(1);
  expect(text).toContain(
    digests.map((digest) => `SidekiqUniqueJobs::Digests.new.delete_by_digest("${digest}")`).join("; "),
  );
});
