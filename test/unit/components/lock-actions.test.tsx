import { screen } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, expect, it, vi } from "vitest";
import { LockActions } from "@/components/locks/detail/lock-actions";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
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
