import { expect, onTestFinished, test, vi } from "vitest";
import type { ForceExpireAnswer } from "@/lib/api/actions";
import { offerEmergencyCommand } from "@/lib/api/actions/removal/emergency";
import { forceExpire } from "@/lib/cli/commands/removal";
import { ask } from "@/lib/cli/input/question";
import { sessionOf } from "@/lib/cli/sessions/direct-session";
import { AppError } from "@/lib/contract";
import type { Runtime } from "@/lib/server";
import { fakeMasters } from "../../support/fakes/fake-master";
import { contextOver } from "../api/actions/context-over";

vi.mock("@/lib/cli/input/question");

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
  ["17", "--holder 1c77d0ab --expiry 17 --hold 1c77d0ab-0f0f0f0f-5-17-n-w --reason crashed --yes"],
])("the emergency command for a key with the expiry %s has %s", (expiry, flags) => {
  const holdId = `1c77d0ab-0f0f0f0f-5-${expiry}-n-w`;
  const request = { resource: "lock:job", fingerprint: "1c77d0ab", reason: "crashed", expiry, holdId };
  const { details } = offerEmergencyCommand(
    new AppError("record_unavailable", "Down."),
    contextOver(fakeMasters(1)),
    request,
  );
  expect(details?.emergencyCommand.replace(/^.* lock:job | --cluster.*/g, "")).toBe(flags);
});

/** Runs a force-expire of a key whose expiry moves after each preview. */
function expireRenewed(more: object) {
  const session = sessionOf(contextOver(fakeMasters(3)) as Runtime, null);
  onTestFinished(() => session.direct.cluster.inventory.stop());
  const call = (async (_: string, { body }: { body: { dryRun: boolean; expiry?: string } }) => {
    if (!body.dryRun && body.expiry !== "any")
      throw new AppError("lock_changed", "Moved.", { details: { hasExpiryMoved: true } });
    return { outcome: "expired", nodes: [], dryRun: body.dryRun, oldHolderMayActForMs: 0, freeFromMs: 0 };
  }) as unknown as typeof session.call;
  const output = { isTerminal: true, print: () => {}, note: () => {}, answer: () => {} };
  const values = { holder: "1c77d0ab", hold: "seen", reason: "hung", exact: true, ...more };
  const given = { words: ["lock:job"], values, rest: [], output, signal: new AbortController().signal };
  return forceExpire.run(given, { ...session, call });
}

test("with --yes, a moved expiry is refused with the command that deletes by value", async () => {
  await expect(expireRenewed({ yes: true })).rejects.toThrow(
    /force-expire lock:job --holder 1c77d0ab --hold.seen --expiry.any --reason.hung --exact --yes/,
  );
});

test.each([
  ["y", 0],
  ["n", 1],
])("at a prompt, a moved expiry needs a second yes: %s", async (second, code) => {
  vi.mocked(ask).mockResolvedValueOnce("y").mockResolvedValueOnce(second);
  expect(await expireRenewed({})).toBe(code);
});
