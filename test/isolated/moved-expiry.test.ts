import { expect, onTestFinished, test, vi } from "vitest";
import { forceExpire } from "@/lib/cli/commands/removal";
import { ask } from "@/lib/cli/input/question";
import { sessionOf } from "@/lib/cli/sessions/direct-session";
import { AppError } from "@/lib/contract";
import type { Runtime } from "@/lib/server";
import { fakeMasters } from "../support/fakes/fake-master";
import { contextOver } from "../unit/api/actions/context-over";

vi.mock("@/lib/cli/input/question");

/** Runs a force-expire of a key whose expiry moves after each preview. */
function expireRenewed(more: object) {
  const session = sessionOf(contextOver(fakeMasters(3)) as Runtime, null);
  onTestFinished(() => session.direct.cluster.inventory.stop());
  const call = (async (_: string, { body }: { body: { dryRun: boolean; expiry?: string } }) => {
    if (!body.dryRun && body.expiry !== "any")
      throw new AppError("lock_changed", "Moved.", {
        details: { doubt: "active_holder", activeHolder: { reason: "written", mayBeLater: true } },
      });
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
