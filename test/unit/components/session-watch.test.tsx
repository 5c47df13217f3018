import { renderHook } from "@testing-library/react";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { useSessionWatch } from "@/lib/web";
import { isSessionOver } from "@/lib/web/requests/session-end";
import { type Answer, clearBrowser, stubApi } from "../../support/browser/browser-rig";

afterEach(clearBrowser);

test("a tab finds another user's login although its first check fails", async () => {
  const operator = { name: "olga", role: "operator", patterns: null, clusters: null } as const;
  const answers: Answer[] = [[{ code: "internal", message: "Busy.", requestId: "r-1" }, 500]];
  stubApi({ "GET /me": () => answers.pop() ?? [{ ...operator, name: "vera", role: "viewer" }] });
  const reload = vi.spyOn(window.location, "reload").mockReturnValue();
  onTestFinished(() => {
    reload.mockRestore();
    isSessionOver.set(false);
    sessionStorage.clear();
  });
  renderHook(() => useSessionWatch(operator));
  document.dispatchEvent(new Event("visibilitychange"));
  await expect.poll(() => reload.mock.calls.length).toBeGreaterThan(0);
});
