import { expect, it } from "vitest";
import { headingAt } from "@/components/lab/playback/heading";
import { type LabRun, labRunSchema } from "@/lib/contract";
import { LAB, RUN } from "../../support/lab/lab-page";
import { findDisagreements } from "../../support/lab/lab-pauses";

const voted = (kind: string) => [{ node: "a", kind, text: kind }];

/** Alice releases her lock, and its node is killed before it is read again. */
const RELEASED: LabRun = labRunSchema.parse({
  ...RUN,
  events: [
    ...RUN.events.filter(({ atMs }) => atMs <= 120),
    { atMs: 130, kind: "told", text: "Alice acquires the lock." },
    { atMs: 180, kind: "ending", client: "A", id: "A:1" },
    { atMs: 190, kind: "released", client: "A", id: "A:1", outcome: "released", votes: voted("released") },
    ...RUN.events.filter(({ atMs }) => atMs === 200 || atMs === 210),
  ],
  claims: [{ id: "A:1", client: "A", resource: "orders", fromMs: 100, untilMs: 180 }],
  overlaps: [],
});

it("a question after a release is not headed by the acquire, and shows no key", () => {
  expect(headingAt(RELEASED, 199)).toBe("Alice releases the lock.");
  const questions = LAB.scenarios.flatMap((scenario) => scenario.questions);
  expect(findDisagreements(RELEASED, questions)).toEqual([]);
});

it("a sentence about a holder ends with its validity", () => {
  expect(headingAt(RUN, 5999)).toContain("two holders");
  expect(headingAt(RUN, 6000)).toBe("Alice's validity has ended.");
});
