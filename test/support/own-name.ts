import { createHash } from "node:crypto";
import { TestRunner } from "vitest";

const CONSONANTS = "bdfgklmnprstvz";
const VOWELS = "aeiou";

/**
 * A word for the key names of the running test, as in `lock:${ownName()}`. It is the same in every call and in every order of the tests.
 * It has only letters, because names that differ only in an ID are one family, which shares what the console learns. Not for concurrent tests.
 */
export function ownName(): string {
  const test = TestRunner.getCurrentTest();
  if (test === undefined) throw new Error("ownName() needs a running test");
  const bytes = [...createHash("sha256").update(test.id).digest().subarray(0, 10)];
  const alphabetAt = (index: number): string => (index % 2 === 0 ? CONSONANTS : VOWELS);
  return bytes.map((byte, index) => alphabetAt(index)[byte % alphabetAt(index).length]).join("");
}
