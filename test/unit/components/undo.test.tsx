import { screen } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, expect, it } from "vitest";
import { ActionDetails } from "@/components/history/action-details";
import { LockDialog } from "@/components/locks/actions/lock-dialog";
import { LockActions } from "@/components/locks/detail/lock-actions";
import { type Answer, clearBrowser, type SeenRequest, show, stubApi } from "../../support/browser/browser-rig";
import { clusterOf, HELD_SPECS, lockDetail, lockView } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

const lock = lockDetail(lockView("held", HELD_SPECS, { resource: "session" }));
const restored = (): Answer => [{ outcome: "restored", remainingMs: 9000 }];
const listUndos = (seen: readonly SeenRequest[]): string[] =>
  seen.flatMap(({ path, body }) => (path.endsWith("/undo") ? `${path} ${body.undoId}` : []));

async function restore(name: string): Promise<void> {
  await userEvent.click(await screen.findByRole("button", { name }));
  await screen.findByText("A restored lock blocks others again, and a restored session is valid again.");
  await userEvent.click(screen.getByRole("button", { name: "Restore" }));
}

it("the result of a removal offers to undo it", async () => {
  const answer = {
    outcome: "expired",
    oldHolderMayActForMs: 0,
    freeFromMs: 0,
    nodes: [],
    undo: "available",
    undoId: "u1",
  };
  const seen = stubApi({
    "POST /locks/session/force-expire": ({ body }) => [{ ...answer, dryRun: body.dryRun }],
    "POST /locks/session/undo": restored,
  });
  show(<LockDialog verb="force-expire" lock={lock} />);
  await userEvent.type(await screen.findByLabelText("Reason"), "crashed{Enter}");
  await restore("Undo…");
  await screen.findByText("Restored 1 key");
  expect(listUndos(seen)).toEqual(["/locks/session/undo u1"]);
});

it("a key's page offers Undo, but not to a viewer", async () => {
  stubApi({ "GET /me": () => [{ name: "ann", role: "viewer", patterns: null }] });
  show(<LockActions lock={{ ...lock, undo: { undoId: "u1", removedAt: 0 }, takenAt: null }} />);
  const button = await screen.findByRole("button", { name: /^Undo….*requires the operator role/ });
  expect(button.getAttribute("aria-disabled")).toBe("true");
});

function showBulkEntry(ageMs: number): readonly SeenRequest[] {
  const cluster = clusterOf();
  const items = ["a", "b", "c"].map((resource) => ({
    resource,
    fingerprint: resource.repeat(8),
    undoId: resource === "c" ? undefined : resource.repeat(8),
  }));
  const action = { at: cluster.readAt - ageMs, action: "lock.force_expired", actor: "ann", target: "a", reason: null };
  const entry = { ...action, id: "1", correlationId: "c1", phase: "outcome", outcome: "expired", details: { items } };
  const seen = stubApi({
    "GET /cluster": () => [cluster],
    "GET /audit": () => [{ entries: [entry], nextCursor: null }],
    "POST /locks/a/undo": restored,
    "POST /locks/b/undo": () => [{ code: "lock_changed", message: "It was written since.", requestId: "r" }, 409],
  });
  show(<ActionDetails event={{ ...action, kind: "action", id: "c1", outcome: "expired" }} />);
  return seen;
}

it("History undoes a bulk action key by key, and names the keys that stay removed", async () => {
  const seen = showBulkEntry(60_000);
  await restore("Undo for 2 keys…");
  expect((await screen.findByRole("alert")).textContent).toBe("Restored 1 of 2 keysb: It was written since.");
  expect(listUndos(seen)).toEqual(["/locks/a/undo aaaaaaaa", "/locks/b/undo bbbbbbbb"]);
});

it("History offers no Undo after an hour", async () => {
  showBulkEntry(3_601_000);
  await screen.findByText("View lock");
  expect(screen.queryByRole("button", { name: /^Undo/ })).toBeNull();
});

it("History offers no Undo of an undo that was refused", async () => {
  const cluster = clusterOf();
  const outcome = "refused: not_found";
  const action = { at: cluster.readAt, action: "lock.restored", actor: "ann", target: "a", reason: null, outcome };
  const entry = { ...action, id: "1", correlationId: "c1", phase: "outcome", details: { undoId: "u1" } };
  stubApi({ "GET /cluster": () => [cluster], "GET /audit": () => [{ entries: [entry], nextCursor: null }] });
  show(<ActionDetails event={{ ...action, kind: "action", id: "c1" }} />);
  await screen.findByText("View lock");
  expect(screen.queryByRole("button", { name: /^Undo/ })).toBeNull();
});
