import { act, screen, waitFor, within } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, describe, expect, it } from "vitest";
import { ActionDialog } from "@/components/locks/actions/action-dialog";
import { LockDialog } from "@/components/locks/actions/lock-dialog";
import { LockActions } from "@/components/locks/detail/lock-actions";
import { openOverlay } from "@/components/ui/overlay";
import type { ForceExpireAnswer } from "@/lib/api/actions";
import {
  type Answer,
  allowSkippingTime,
  clearBrowser,
  type SeenRequest,
  show,
  skipTime,
  stubApi,
} from "../../support/browser/browser-rig";
import { clusterOf, lockDetail, lockView, NODE_IDS, scanOf } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

/** By then, a preview of a few locks has been repeated. */
const REFRESH_MS = 2100;

const token = ["1c77d0ab", 15_600] as const;
const detail = lockDetail(lockView("at_risk", [token, token, token, "-", "?"]));
const path = `/locks/${detail.id}`;

function answerTo({ body }: SeenRequest, over: Partial<ForceExpireAnswer> = {}): Answer {
  const results = ["deleted", "deleted", "deleted", "gone", "unreachable"] as const;
  const nodes = NODE_IDS.map((node, index) => ({
    node,
    result: results[index] ?? "gone",
    remainingMs: index < 3 ? 15_600 : null,
    reason: index === 4 ? "connection refused" : null,
  }));
  return [{ outcome: "expired", dryRun: body.dryRun, oldHolderMayActForMs: 15_600, freeFromMs: 0, nodes, ...over }];
}

const WRITTEN = { reason: "written", mayBeLater: false } as const;
const SESSION = { text: "It is named like a session.", needsAdmin: false };

function refuse(details: object): Answer {
  return [{ code: "lock_changed", message: "Send another field.", requestId: "r-1", details }, 409];
}

const listActions = (seen: readonly SeenRequest[]): SeenRequest["body"][] =>
  seen.flatMap(({ body }) => (body.dryRun === false ? [body] : []));

function Dialog() {
  return <LockDialog verb="force-expire" lock={detail} />;
}

function stub(forceExpire: (request: SeenRequest) => Answer, environment: string | null = null) {
  return stubApi({
    "GET /cluster": () => [clusterOf({ environment })],
    "GET /locks": () => [{ readAt: 1, locks: [], total: 0, counts: {}, nextCursor: null, scan: scanOf(5) }],
    [`GET ${path}`]: () => [detail],
    [`POST ${path}/force-expire`]: forceExpire,
    [`POST ${path}/revoke`]: (request) => answerTo(request),
  });
}

describe("force-expire", () => {
  it("runs dry on opening and says what will happen on every node", async () => {
    const seen = stub((request) => answerTo(request));
    show(<Dialog />);
    const nodes = await screen.findByRole("list", { name: "Preview per node" });
    expect(nodes.textContent).toContain("Deletes the key on a, b and c");
    expect(within(nodes).getByText("no key")).toBeTruthy();
    expect(within(nodes).getByText(/connection refused/)).toBeTruthy();
    expect(screen.queryByText(/old holder/i)).toBeNull();
    expect(seen.filter(({ method }) => method === "POST").map(({ body }) => body.dryRun)).toEqual([true]);
  });

  it("keeps the reason after a refusal, and stays open after a click beside it", async () => {
    stub((request) => (request.body.dryRun ? answerTo(request) : [{ code: "lock_changed", message: "changed" }, 409]));
    show(<main />);
    act(() => openOverlay(<Dialog />));
    await userEvent.type(await screen.findByLabelText("Reason"), "worker crashed");
    await userEvent.click(document.querySelector(".dialog-veil") as Element);
    await userEvent.click(screen.getByRole("button", { name: "Force-expire" }));
    await userEvent.click(await screen.findByRole("button", { name: "Preview current holder" }));
    expect((await screen.findByLabelText<HTMLInputElement>("Reason")).value).toBe("worker crashed");
  });

  it("asks to accept an active holder as soon as the preview needs that, and keeps the previewed hold", async () => {
    allowSkippingTime();
    const seen = stub((request) =>
      request.body.holdId === undefined
        ? answerTo(request, { expiry: "17", holdId: "seen" })
        : answerTo(request, { expiry: "18", holdId: "later", activeHolder: { reason: "unseen", mayBeLater: true } }),
    );
    show(<Dialog />);
    await screen.findByLabelText("Reason");
    expect(screen.queryByRole("checkbox")).toBeNull();
    await skipTime(REFRESH_MS);
    const accept = await screen.findByLabelText("Accept an active holder, or a later holder with this value");
    expect(screen.getByText(/^The console cannot see whether this lock changed hands/)).toBeTruthy();
    await userEvent.type(screen.getByLabelText("Reason"), "crashed{Enter}");
    expect(listActions(seen)).toEqual([]);
    await userEvent.click(accept);
    await userEvent.click(screen.getByRole("button", { name: "Force-expire" }));
    await screen.findByRole("list", { name: "Result per node" });
    expect(listActions(seen)).toMatchObject([{ expiry: "any", holdId: "seen" }]);
  });

  it("gives the reason of a node that refuses, and does not call it unreachable", async () => {
    const node = { node: "a", result: "unreachable", remainingMs: null, reason: "NOPERM", isRefused: true } as const;
    stub((request) => answerTo(request, { outcome: "none", nodes: [node] }));
    show(<Dialog />);
    await screen.findByText("Refused by a: NOPERM.");
    expect(screen.queryByText(/unreachable|no reply|available/i)).toBeNull();
  });

  it("says that a key stays after the old keys are gone, and does not call it another token", async () => {
    const nodes: ForceExpireAnswer["nodes"] = [
      { node: "a", result: "deleted", remainingMs: null, reason: null },
      { node: "b", result: "changed", remainingMs: 9000, reason: "may be a later hold", isKept: true },
    ];
    stub((request) => answerTo(request, { nodes }));
    const item = { id: detail.id, resource: detail.resource, fingerprint: token[0], oldKeysOnly: true } as const;
    show(<ActionDialog verb="force-expire" items={[item]} />);
    await userEvent.type(await screen.findByLabelText("Reason"), "crashed{Enter}");
    await screen.findByText("Force-expired, but a key stays on b");
    expect(screen.queryByText(/other token/i)).toBeNull();
    expect(screen.getByRole("button", { name: "Preview the key on b…" })).toBeTruthy();
  });

  it("says so while a preview cannot be repeated, and then resumes", async () => {
    allowSkippingTime();
    let isStalled = true;
    stub((request) => (request.body.holdId && isStalled ? timeOut() : answerTo(request, { holdId: "seen" })));
    show(<Dialog />);
    await screen.findByLabelText("Reason");
    await skipTime(REFRESH_MS);
    await screen.findByText("This preview may be outdated");
    isStalled = false;
    await skipTime(REFRESH_MS);
    await waitFor(() => expect(screen.queryByRole("alert")).toBeNull());
  });

  it("accepts only the active holders that its checkbox counted", async () => {
    allowSkippingTime();
    const answerEach = (request: SeenRequest) =>
      (request.body.items as { resource: string; holdId?: string }[]).map(({ resource, holdId }) => {
        const isActive = resource === "early" || (resource === "late" && holdId !== undefined);
        const [answer] = answerTo(request, {
          holdId: "seen",
          expiry: "17",
          ...(isActive && { activeHolder: WRITTEN }),
        });
        return { resource, answer, error: null };
      });
    const seen = stubApi({ "POST /locks/bulk/force-expire": (request) => [{ items: answerEach(request) }] });
    const items = ["dead", "early", "late"].map((id) => ({ id, resource: id, fingerprint: token[0] }));
    show(<ActionDialog verb="force-expire" items={items} />);
    await screen.findByRole("button", { name: /^Force-expire 2/ });
    await userEvent.click(screen.getByLabelText("Accept an active holder (1 lock)"));
    await skipTime(REFRESH_MS);
    await screen.findByText(/Left out: 1 more since you checked this/);
    expect(screen.getByRole("row", { name: /late/ }).textContent).toContain("its holder may be active");
    await userEvent.type(screen.getByLabelText(/to confirm/), "2");
    await userEvent.type(screen.getByLabelText("Reason"), "crashed");
    await userEvent.click(screen.getByRole("button", { name: "Force-expire 2" }));
    await screen.findByText("2 force-expired · 1 skipped");
    const sent = [
      { resource: "dead", expiry: "17" },
      { resource: "early", expiry: "any" },
    ];
    expect(listActions(seen)).toMatchObject([{ items: sent, statuses: "any" }]);
  });

  it("offers the locks that a bulk action found active, with the checkbox and the reason", async () => {
    const error = refuse({ doubt: "active_holder", activeHolder: WRITTEN })[0];
    const answerEach = (request: SeenRequest) =>
      (request.body.items as { resource: string }[]).map(({ resource }) =>
        request.body.dryRun
          ? { resource, answer: answerTo(request)[0], error: null }
          : { resource, answer: null, error },
      );
    const seen = stubApi({ "POST /locks/bulk/force-expire": (request) => [{ items: answerEach(request) }] });
    const items = ["a", "b"].map((id) => ({ id, resource: id, fingerprint: token[0] }));
    show(<ActionDialog verb="force-expire" items={items} statuses={["stuck"]} />);
    await userEvent.type(await screen.findByLabelText("Reason"), "crashed");
    await userEvent.type(screen.getByLabelText(/to confirm/), "2");
    await userEvent.click(screen.getByRole("button", { name: "Force-expire 2" }));
    await userEvent.click(await screen.findByRole("button", { name: "Preview 2 active locks…" }));
    expect((await screen.findByLabelText<HTMLInputElement>("Accept an active holder (2 locks)")).checked).toBe(false);
    expect(screen.getByLabelText<HTMLInputElement>("Reason").value).toBe("crashed");
    expect(listActions(seen)).toMatchObject([{ statuses: ["stuck"], skipConnected: false }]);
  });

  it("previews none of several tokens until one is chosen, and says which is the current holder's", async () => {
    const seen = stub((request) => answerTo(request));
    const lock = lockDetail(lockView("at_risk", [token, token, token, ["ad062c19", 90_000], "?"]));
    show(<LockDialog verb="force-expire" lock={lock} />);
    expect((await screen.findAllByRole("option")).map(({ textContent }) => textContent)).toEqual([
      "Choose a token",
      expect.stringMatching(/^1c77d0ab · current holder .*nodes a, b, c$/),
      "ad062c19 · node d",
    ]);
    expect(screen.queryByLabelText("Reason")).toBeNull();
    expect(seen.filter(({ method }) => method === "POST")).toEqual([]);
    await userEvent.selectOptions(screen.getByLabelText("Token"), "ad062c19");
    await waitFor(() => expect(seen.findLast(({ method }) => method === "POST")?.body.fingerprint).toBe("ad062c19"));
  });

  it("shows the situation and the warnings", async () => {
    const warnings = [{ kind: "unchecked_release" as const, text: "No comparison." }];
    const statement = { kind: "alive", tone: "danger", fact: "It is alive.", check: "Check it.", label: "" } as const;
    const situation = { ...statement, further: [], holder: null, otherTokens: [] };
    stub((request) => answerTo(request, { warnings, situation }));
    show(<Dialog />);
    expect((await screen.findByRole("list", { name: "Warnings" })).textContent).toBe(
      "It is alive. Check it.No comparison.",
    );
    expect(screen.queryByRole("checkbox")).toBeNull();
  });

  it("takes one more click after a refusal for an active holder, and keeps all input", async () => {
    const seen = stub(
      (request) =>
        request.body.dryRun || request.body.expiry === "any"
          ? answerTo(request, { expiry: "17", holdId: "seen", mayBeData: SESSION })
          : refuse({ doubt: "active_holder", activeHolder: WRITTEN }),
      "production",
    );
    show(<Dialog />);
    await userEvent.type(await screen.findByLabelText("Reason"), "crashed");
    await userEvent.type(await screen.findByLabelText(/to confirm/), "orders:42");
    await userEvent.click(screen.getByRole("button", { name: "Force-expire (it may be data)" }));
    await userEvent.click(screen.getByLabelText("This key is a lock"));
    await userEvent.click(screen.getByRole("button", { name: "Force-expire" }));
    expect((await screen.findByRole("alert")).textContent).toContain("Nothing was changed");
    await userEvent.click(screen.getByLabelText("Accept an active holder"));
    await userEvent.click(screen.getByRole("button", { name: "Force-expire" }));
    await screen.findByRole("list", { name: "Result per node" });
    const same = { holdId: "seen", isLock: true, reason: "crashed" };
    expect(listActions(seen)).toMatchObject([
      { ...same, expiry: "17" },
      { ...same, expiry: "any" },
    ]);
  });

  it("tells an operator who can remove a key that a rule marks as not a lock", async () => {
    stubApi({
      "GET /me": () => [{ name: "ann", role: "operator", patterns: null }],
      [`POST ${path}/force-expire`]: (request) => answerTo(request, { mayBeData: { ...SESSION, needsAdmin: true } }),
    });
    show(<Dialog />);
    await screen.findByText(/only an admin can remove it, or change the rule/);
    expect(screen.queryByRole("checkbox")).toBeNull();
    expect(screen.getByRole("button", { name: /^Force-expire/ }).getAttribute("aria-disabled")).toBe("true");
  });

  it.each(["refused", "partial", "none"] as const)(
    "skips the wait for a reentrant lock only in the second confirmation: %s",
    async (outcome) => {
      const kept = { node: "a", result: "unreachable", remainingMs: null, reason: "working" } as const;
      const seen = stub((request) => {
        if (request.body.dryRun || request.body.atOnce) return answerTo(request);
        if (outcome === "refused") return refuse({ doubt: "working" });
        return answerTo(request, { outcome, nodes: [{ ...kept, isRefused: true, isKept: true }] });
      });
      show(<Dialog />);
      await userEvent.type(await screen.findByLabelText("Reason"), "crashed{Enter}");
      const name = outcome === "partial" ? "Preview the key on a…" : "Preview current holder";
      if (outcome !== "refused") await userEvent.click(await screen.findByRole("button", { name }));
      await screen.findByText(/Confirming again deletes it without that wait/);
      await userEvent.click(screen.getByRole("button", { name: "Force-expire" }));
      await screen.findByText("Force-expired");
      expect(listActions(seen).map(({ atOnce }) => atOnce)).toEqual([undefined, true]);
    },
  );

  it("does nothing without a reason, then acts on the token that was seen and shows every node's result", async () => {
    const seen = stub((request) => answerTo(request));
    show(<Dialog />);
    const button = await screen.findByRole("button", { name: /^Force-expire/ });
    await userEvent.click(button);
    expect(button.getAttribute("aria-disabled")).toBe("true");
    expect(seen.filter(({ method }) => method === "POST")).toHaveLength(1);
    await userEvent.type(screen.getByLabelText("Reason"), "worker crashed");
    await userEvent.click(screen.getByRole("button", { name: "Force-expire" }));
    const nodes = await screen.findByRole("list", { name: "Result per node" });
    expect(nodes.textContent).toContain("Deleted the key on a, b and c");
    expect(screen.getByText(/old holder may consider the lock valid/i).textContent).toMatch(/1\d\.\ds/);
    expect(screen.getByText(/No reply from e/)).toBeTruthy();
    expect(seen.filter(({ method }) => method === "POST").at(-1)?.body).toEqual({
      fingerprint: "1c77d0ab",
      reason: "worker crashed",
      dryRun: false,
    });
  });

  it("does not call it a success when waiters may not have been woken", async () => {
    const warnings = [{ kind: "waiters_not_woken" as const, text: "Waiters may not have been woken on a." }];
    const nodes = [{ node: "a", result: "deleted" as const, remainingMs: null, reason: null }];
    stub((request) => answerTo(request, request.body.dryRun ? { nodes } : { nodes, warnings }));
    show(<Dialog />);
    await userEvent.click(await screen.findByRole("button", { name: "holder crashed" }));
    await userEvent.click(screen.getByRole("button", { name: "Force-expire" }));
    const title = await screen.findByText("Force-expired, but clients may still be blocked");
    expect(title.parentElement?.textContent).toContain("Waiters may not have been woken on a.");
  });

  it("takes a usual reason with one click, and adds the ticket to it", async () => {
    const seen = stub((request) => answerTo(request));
    show(<Dialog />);
    await userEvent.click(await screen.findByRole("button", { name: "holder crashed" }));
    await userEvent.type(screen.getByLabelText("Ticket (optional)"), " INC-4711 ");
    await userEvent.click(screen.getByRole("button", { name: "Force-expire" }));
    await screen.findByRole("list", { name: "Result per node" });
    expect(seen.filter(({ method }) => method === "POST").at(-1)?.body.reason).toBe("holder crashed, INC-4711");
  });

  it("says that the lock changed hands, and looks at it again on request", async () => {
    allowSkippingTime();
    let looks = 0;
    const message = "Another client holds it now. Nothing was deleted.";
    const changed: Answer = [{ code: "lock_changed", message, requestId: "r-1" }, 409];
    const seen = stub((request) => {
      if (request.body.dryRun !== true) return changed;
      looks += 1;
      return answerTo(request);
    });
    show(<Dialog />);
    await userEvent.type(await screen.findByLabelText("Reason"), "worker crashed");
    await userEvent.click(screen.getByRole("button", { name: "Force-expire" }));
    expect((await screen.findByRole("alert")).textContent).toBe(`Left alone${message}`);
    await userEvent.click(screen.getByRole("button", { name: "Preview current holder" }));
    await screen.findByLabelText("Reason");
    expect(looks).toBe(2);
    expect(screen.queryByRole("checkbox")).toBeNull();
    expect(seen.filter(({ body }) => body.dryRun === false)).toHaveLength(1);
  });

  it("reports an unknown outcome when the server fails during the action", async () => {
    stub((request) =>
      request.body.dryRun ? answerTo(request) : [{ code: "internal", message: "Failed.", requestId: "r-1" }, 500],
    );
    show(<Dialog />);
    await userEvent.type(await screen.findByLabelText("Reason"), "hung{Enter}");
    expect((await screen.findByRole("alert")).textContent).toMatch(/^Unknown.*r-1.*may have been applied/);
  });

  const timeOut = (): never => {
    throw new DOMException("", "TimeoutError");
  };

  it.each([1, 2])("says that nothing was changed when the preview of %i locks times out", async (count) => {
    stubApi({ [`POST ${path}/force-expire`]: timeOut, "POST /locks/bulk/force-expire": timeOut });
    const items = [detail.id, "other"].map((id) => ({ id, resource: id, fingerprint: token[0] }));
    show(<ActionDialog verb="force-expire" items={items.slice(0, count)} />);
    expect((await screen.findByRole("alert")).textContent).toMatch(/failed.*Nothing was changed/i);
    const { textContent } = screen.getByRole("dialog");
    expect(textContent).toContain("The preview timed out.");
    expect(textContent).not.toMatch(/may (still )?have|unknown/i);
    expect(screen.getByRole("button", { name: "Preview again" })).toBeTruthy();
  });

  it("says that the action may have completed when the action itself times out", async () => {
    stub((request) => (request.body.dryRun ? answerTo(request) : timeOut()));
    show(<Dialog />);
    await userEvent.type(await screen.findByLabelText("Reason"), "hung{Enter}");
    const { textContent } = await screen.findByRole("alert");
    expect(textContent).toContain("may still have completed");
    expect(textContent).not.toContain("Nothing was changed");
  });

  it("names the reason where the layout must not be released from outside, and offers no second try", async () => {
    stub(() => [{ code: "layout_refused", message: "Redisson wakes its waiters itself.", requestId: "r" }, 409]);
    show(<Dialog />);
    expect((await screen.findByRole("alert")).textContent).toContain("Redisson wakes its waiters itself.");
    expect(screen.queryByRole("button", { name: "Preview again" })).toBeNull();
  });

  it("tells tokens that stay, as it had said before, from those that came since", async () => {
    const results = { dry: ["deleted", "changed", "gone"], wet: ["deleted", "changed", "changed"] } as const;
    stub((request) => {
      const wanted = request.body.dryRun === true ? results.dry : results.wet;
      const nodes = wanted.map((result, index) => ({
        node: NODE_IDS[index] ?? "",
        result,
        remainingMs: result === "changed" ? 9000 : null,
        reason: null,
      }));
      return answerTo(request, { nodes });
    });
    show(<Dialog />);
    await userEvent.type(await screen.findByLabelText("Reason"), "worker crashed");
    await userEvent.click(screen.getByRole("button", { name: "Force-expire" }));
    expect(await screen.findByText("Force-expired")).toBeTruthy();
    expect(screen.getByText(/^Another token remains on b /)).toBeTruthy();
    expect(screen.getByText(/^New token or expiry on c /)).toBeTruthy();
  });

  it("does not offer to revoke what cannot be swapped", async () => {
    stub((request) => answerTo(request));
    const actions = { ...detail.actions, revoke: { allowed: false, reason: "It has no replaceable token." } };
    show(<LockActions lock={{ ...detail, actions, takenAt: null }} />);
    await userEvent.click(screen.getByRole("button", { name: "More actions" }));
    const revoke = await screen.findByRole("menuitem", { name: /^Revoke….*no replaceable token/ });
    expect(revoke.getAttribute("aria-disabled")).toBe("true");
  });

  it("asks for the resource's name in production", async () => {
    stub((request) => answerTo(request), "production");
    show(<Dialog />);
    await userEvent.type(await screen.findByLabelText("Reason"), "worker crashed");
    const typed = await screen.findByLabelText(/to confirm/);
    expect(screen.getByRole("button", { name: /^Force-expire/ }).getAttribute("aria-disabled")).toBe("true");
    await userEvent.type(typed, "orders:42");
    await waitFor(() =>
      expect(screen.getByRole("button", { name: /^Force-expire/ }).getAttribute("aria-disabled")).toBeNull(),
    );
  });
});
