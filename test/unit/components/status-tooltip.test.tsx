import { act, fireEvent, screen, waitFor } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, describe, expect, it, vi } from "vitest";
import { LocksSection } from "@/components/locks/list/locks-section";
import { LockStatus } from "@/components/locks/lock-status";
import { VERDICT_LOOKS } from "@/components/locks/verdicts";
import { Hint } from "@/components/ui/tooltip";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { clusterOf, HELD_SPECS, lockList, lockView } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

describe("the lock status", () => {
  it("shows the arithmetic on focus, silent nodes and margin included", async () => {
    const token = ["1c77d0ab", 60_000] as const;
    const nodes = clusterOf().nodes.map((node) => (node.id === "e" ? { ...node, state: "down" as const } : node));
    stubApi({ "GET /cluster": () => [clusterOf({ nodes })] });
    show(<LockStatus lock={lockView("at_risk", [token, token, token, "-", "?"])} />);
    await userEvent.tab();
    const tooltip = await screen.findByRole("tooltip");
    await waitFor(() => expect(tooltip.textContent).toContain("Token on 3 of 5 nodes, quorum 3; e down"));
    expect(tooltip.textContent).toContain("loses the quorum if one more node loses the key");
  });

  it.each([
    ["a new hold that won a race", 3, null, "held"],
    ["a bare quorum that has lasted, or with a node down", 3, "warning", "at risk"],
    ["a lock on the only node, which cannot be extended", 1, null, "at risk"],
  ] as const)("of %s is right", (_, votes, severity, word) => {
    show(<LockStatus lock={lockView("at_risk", HELD_SPECS, { votes, severity })} />);
    expect(screen.getByRole("button").textContent).toBe(word);
  });

  it("says of a client that locks on one server that no majority is asked", async () => {
    const layout = { id: "shedlock", label: "ShedLock", confidence: "certain", isOneServer: true } as const;
    show(<LockStatus lock={lockView("held", [["1c77d0ab", 60_000], "-", "-"], { layout, margin: null })} />);
    await userEvent.tab();
    const tooltip = await screen.findByRole("tooltip");
    expect(tooltip.textContent).toBe("Held on one server: ShedLock needs no quorum.Key on 1 of 3 nodes");
  });

  it("has a word and an icon for every verdict, never colour alone", () => {
    for (const { word, icon } of Object.values(VERDICT_LOOKS)) {
      expect(word).not.toBe("");
      expect(icon).toBeTruthy();
    }
    show(<LockStatus lock={lockView("held", HELD_SPECS)} />);
    expect(screen.getByRole("button").textContent).toBe("held");
  });
});

describe("the verdicts of a list", () => {
  const token = ["1c77d0ab", 60_000] as const;
  const risky = lockView("at_risk", [token, token, token, "-", "?"], { resource: "cron:nightly" });

  async function open() {
    stubApi({ "GET /cluster": () => [clusterOf()], "GET /locks": () => [lockList([risky])] });
    show(<LocksSection />);
    return await screen.findByRole("button", { name: "at risk" });
  }

  it("share one tooltip, which opens under the pointer, stays while the pointer is on it, and goes with Escape", async () => {
    const badge = await open();
    await userEvent.hover(badge);
    const tooltip = await screen.findByRole("tooltip");
    expect(tooltip.textContent).toContain("Token on 3 of 5 nodes, quorum 3; e not read");
    expect(badge.getAttribute("aria-describedby")).toBe(tooltip.id);
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    fireEvent.pointerOut(badge, { relatedTarget: tooltip });
    act(() => vi.advanceTimersByTime(1000));
    expect(screen.queryByRole("tooltip")).toBe(tooltip);
    fireEvent.keyDown(document, { key: "Escape" });
    expect(screen.queryByRole("tooltip")).toBeNull();
    expect(badge.hasAttribute("aria-describedby")).toBe(false);
  });

  it("are described by it from the moment it appears, for whoever reads the page right then", async () => {
    const badge = await open();
    const named = new Promise((resolve) => {
      const observer = new MutationObserver(() => {
        const tooltip = document.querySelector("[role=tooltip]");
        if (tooltip === null) return;
        observer.disconnect();
        resolve(badge.getAttribute("aria-describedby") === tooltip.id);
      });
      observer.observe(document.body, { childList: true });
    });
    await userEvent.hover(badge);
    expect(await named).toBe(true);
  });

  it("lose it soon after the pointer has left both", async () => {
    const badge = await open();
    await userEvent.hover(badge);
    await screen.findByRole("tooltip");
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    fireEvent.pointerOut(badge, { relatedTarget: document.body });
    act(() => vi.advanceTimersByTime(1000));
    expect(screen.queryByRole("tooltip")).toBeNull();
  });

  it("open it on focus at once, and close it when the focus or the pointer goes", async () => {
    const badge = await open();
    act(() => badge.focus());
    expect(screen.getByRole("tooltip").textContent).toContain("loses the quorum if one more node loses the key");
    act(() => badge.blur());
    expect(screen.queryByRole("tooltip")).toBeNull();
    await userEvent.hover(badge);
    await screen.findByRole("tooltip");
    await userEvent.hover(screen.getByRole("link", { name: "cron:nightly" }));
    await waitFor(() => expect(screen.queryByRole("tooltip")).toBeNull());
  });
});

it.each(["keyboard", "click"])("a hint opens by %s", async (way) => {
  show(<Hint label="Why" text="Its start was not observed." />);
  expect(screen.queryByRole("tooltip")).toBeNull();
  // A tap brings neither hover nor focus.
  if (way === "click") fireEvent.click(screen.getByRole("button", { name: "Why" }));
  else await userEvent.tab();
  expect(screen.getByRole("tooltip").textContent).toBe("Its start was not observed.");
});
