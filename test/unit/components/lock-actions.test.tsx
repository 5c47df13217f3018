import { screen } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, expect, it, vi } from "vitest";
import { LockActions } from "@/components/locks/detail/lock-actions";
import { heldLocks } from "@/lib/web";
import { clearBrowser, type SeenRequest, show, stubApi } from "../../support/browser/browser-rig";
import { clusterOf, HELD_SPECS, lockDetail, lockView } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

it("a lock that the console keeps alive for another tab can be released here, without its token", async () => {
  const released = vi.fn();
  const ownedByConsole = { keepAlive: true, resources: ["orders:42"], note: null, keepAliveEndsInMs: 60_000 };
  const lock = lockDetail(lockView("held", HELD_SPECS, { resource: "orders:42" }), { ownedByConsole });
  stubApi({
    "GET /cluster": () => [clusterOf()],
    "POST /locks/orders%3A42/release": ({ body }) => {
      released(body);
      return [{ outcome: "released", votes: [] }];
    },
  });
  show(<LockActions lock={{ ...lock, takenAt: 0 }} />);
  await userEvent.click(await screen.findByRole("button", { name: "Release" }));
  await vi.waitFor(() => expect(released).toHaveBeenCalledWith({}));
});

it("a lock that this tab holds is released in its header, and the keyboard focus stays there", async () => {
  const lock = lockDetail(lockView("held", HELD_SPECS, { resource: "job" }));
  const seen = stubApi({
    "GET /cluster": () => [clusterOf()],
    "POST /locks/job/release": () => [{ outcome: "released", votes: [] }],
  });
  const times = { ttlMs: 600_000, validityMs: 590_000, validFrom: null, wantedUntil: Date.now() + 590_000 };
  const fingerprint = lock.holder?.fingerprint ?? "";
  heldLocks.set([
    { id: "job", resources: ["job"], token: "mine", fingerprint, keepAlive: false, note: null, ...times },
  ]);
  show(
    <main>
      <LockActions lock={{ ...lock, takenAt: 0 }} />
    </main>,
  );
  await userEvent.tab();
  expect(document.activeElement?.textContent).toBe("Extend");
  await userEvent.tab();
  expect(document.activeElement?.textContent).toBe("Release");
  await userEvent.keyboard("{Enter}");
  await expect.poll(() => document.activeElement?.textContent).toBe("Trace…");
  expect(seen.find(({ method }) => method === "POST")?.body).toMatchObject({ token: "mine" });
});

const NUMBER = lockDetail(lockView("held", HELD_SPECS, { resource: "sync[eu]:running" }), { mayMarkAsLock: true });

function showNumber(role: string): readonly SeenRequest[] {
  const seen = stubApi({
    "GET /me": () => [{ name: "ann", role, patterns: null, clusters: null, permissions: [] }],
    "GET /cluster": () => [clusterOf()],
    "POST /rules": () => [{ rules: [], warning: null }],
  });
  show(<LockActions lock={{ ...NUMBER, takenAt: 0 }} />);
  return seen;
}

it("an admin marks exactly this number as a lock, and goes on to the preview", async () => {
  const seen = showNumber("admin");
  await screen.findByText(/The value is a number/);
  await userEvent.click(await screen.findByRole("button", { name: "Mark as a lock…" }));
  await screen.findByText(/The rule stays, shows the key to viewers, and can raise alerts/);
  const listChanges = () => seen.filter(({ method }) => method === "POST").map(({ body }) => body);
  expect(listChanges()).toEqual([]);
  await userEvent.click(screen.getByRole("button", { name: "Save and preview force-expire" }));
  await expect.poll(listChanges).toMatchObject([{ pattern: "sync\\[eu\\]:running", kind: "locks" }, { dryRun: true }]);
});

it("an operator is told whom to ask about a number", async () => {
  showNumber("operator");
  await screen.findByText(/The value is a number.*Ask an admin/);
  expect(screen.queryByRole("button", { name: "Mark as a lock…" })).toBeNull();
});
