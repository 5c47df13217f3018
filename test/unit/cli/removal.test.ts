import { expect, onTestFinished, test } from "vitest";
import type { ForceExpireAnswer } from "@/lib/api/actions";
import { offerEmergencyCommand } from "@/lib/api/actions/removal/emergency";
import { forceExpire } from "@/lib/cli/commands/removal";
import { sessionOf } from "@/lib/cli/sessions/direct-session";
import { AppError } from "@/lib/contract";
import type { Runtime } from "@/lib/server";
import { fakeMasters } from "../../support/fakes/fake-master";
import { contextOver } from "../api/actions/context-over";

/** @returns what a force-expire prints if it gets this answer */
async function print(result: Pick<ForceExpireAnswer, "outcome" | "nodes">, dryRun = false): Promise<string> {
  const session = sessionOf(contextOver(fakeMasters(3)) as Runtime, null);
  onTestFinished(() => session.direct.cluster.inventory.stop());
  const call = (async () => ({ ...result, dryRun, oldHolderMayActForMs: 9000, freeFromMs: 0 })) as typeof session.call;
  const lines: string[] = [];
  const print = (line: string) => void lines.push(line);
  const output = { isTerminal: false, print, note: print, answer: (_: object, show: () => void) => show() };
  const values = { holder: "1c77d0ab", reason: "crashed", yes: true, exact: true, "dry-run": dryRun };
  const given = { words: ["lock:job"], values, rest: [], output, signal: new AbortController().signal };
  await forceExpire.run(given, { ...session, call });
  return lines.join("\n");
}

test("a force-expire says that a key stays", async () => {
  const text = await print({
    outcome: "expired",
    nodes: [
      { node: "a", result: "deleted", remainingMs: null, reason: null },
      { node: "b", result: "changed", remainingMs: 9000, reason: "may be a later hold", isKept: true },
    ],
  });
  expect(text).toContain("Outcome: force-expired, but a key stays on b");
  expect(text).toContain("--only-nodes b --dry-run");
  expect(text).not.toContain("other token");
});

test.each([true, false])("a refused force-expire gives only the reason (dry run: %s)", async (dryRun) => {
  const node = { node: "a", result: "unreachable", remainingMs: null, reason: "MISCONF", isRefused: true } as const;
  const text = await print({ outcome: "none", nodes: [node] }, dryRun);
  expect(text).toMatch(/refused.*MISCONF/);
  expect(text).not.toMatch(/fencing|Old holder|Available in/);
});

test.each([
  ["never", "--holder 1c77d0ab --reason crashed"],
  ["17", "--holder 1c77d0ab --expiry 17 --hold 1c77d0ab-0f0f0f0f.c.0f0f0f0fw0-5-17-w --reason crashed --yes"],
])("the emergency command for a key with the expiry %s has %s", (expiry, flags) => {
  const holdId = `1c77d0ab-0f0f0f0f.c.0f0f0f0fw0-5-${expiry}-w`;
  const request = { resource: "lock:job", fingerprint: "1c77d0ab", reason: "crashed", expiry, holdId };
  const { details } = offerEmergencyCommand(
    new AppError("record_unavailable", "Down."),
    contextOver(fakeMasters(1)),
    request,
  );
  expect(details?.emergencyCommand.replace(/^.* lock:job | --cluster.*/g, "")).toBe(flags);
});
