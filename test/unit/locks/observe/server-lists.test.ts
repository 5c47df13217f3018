import { expect, test } from "vitest";
import { quorumOf } from "@/lib/engine/core";
import { allowsTwoQuorums } from "@/lib/locks/observe/clients/server-lists";

const SERVERS = [..."abcdef"];

function listSubsets(servers: readonly string[]): string[][] {
  return Array.from({ length: 2 ** servers.length }, (_, bits) => servers.filter((_, index) => bits & (1 << index)));
}

/** A question mark is a server whose ID is unknown. */
function toList(letters: string) {
  return { count: letters.length, ids: [...letters.replaceAll("?", "")] };
}

test("two lists conflict exactly if they have two quorums without a common server", () => {
  const lists = listSubsets(SERVERS).slice(1);
  for (const one of lists)
    for (const other of lists) {
      const hasTwo = listSubsets(one).some(
        (quorum) =>
          quorum.length >= quorumOf(one.length) &&
          other.filter((server) => !quorum.includes(server)).length >= quorumOf(other.length),
      );
      expect(allowsTwoQuorums(toList(one.join("")), toList(other.join(""))), `${one} and ${other}`).toBe(hasTwo);
    }
});

test.each([
  ["abc??", "??cde", false],
  ["ab?", "abc", false],
  ["???", "abc", false],
  ["ab?", "?de", true],
  ["?", "abc", true],
])("unknown servers count as shared: %s and %s", (one, other, expected) => {
  expect(allowsTwoQuorums(toList(one), toList(other))).toBe(expected);
});
