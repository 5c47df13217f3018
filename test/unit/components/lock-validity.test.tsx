import { cleanup, fireEvent, screen } from "@testing-library/react";
import { afterEach, describe, expect, it } from "vitest";
import { ValidityTile, ValidityWarnings } from "@/components/locks/detail/lock-validity";
import { NodeStates } from "@/components/locks/detail/node-states";
import type { LockDetail } from "@/lib/contract";
import { obstaclesOf } from "@/lib/locks/query/detail/obstacles";
import { clearBrowser, show } from "../../support/browser/browser-rig";
import { lockDetail, lockView, type ReadingSpec } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

/** The tile, its opened explanation and the warnings, for a lock that was read just now. */
function textOf(detail: LockDetail): string {
  const lock = { ...detail, takenAt: null };
  cleanup();
  show(
    <>
      <ValidityTile lock={lock} />
      <ValidityWarnings lock={lock} />
    </>,
  );
  fireEvent.click(screen.getByRole("button", { name: "Explanation" }));
  return document.body.textContent;
}

const free = lockView("free", ["-", "-", "-"], { heldForAtLeastMs: 0, freeFromMs: 0 });

describe("the two clocks of a lock", () => {
  it("never say that nobody holds a lock that a silent node may complete", () => {
    const specs: ReadingSpec[] = [["8f3a91c2", 20_000], "-", "?"];
    const lock = lockView("possibly_held", specs, { heldForAtLeastMs: 0, freeFromMs: 20_000 });
    const text = textOf(lockDetail(lock, { nextChance: { inMs: 20_000, text: "" } }));
    expect(text).not.toContain("Not held");
    expect(text).toContain("Treat the lock as held");
    expect(screen.getByRole("tooltip").textContent).toContain("Holder unknown: 1 node is down or cannot be read.");
  });

  it("do not promise either that it is over for a holder whose last key may be on a silent node", () => {
    const specs: ReadingSpec[] = [["8f3a91c2", 20_000], ["8f3a91c2", 20_000], ["8f3a91c2", 5000], "?", "-"];
    const lock = lockView("held", specs, { heldForAtLeastMs: 4900, freeFromMs: 20_000 });
    const text = textOf(lockDetail(lock, { nextChance: { inMs: 20_000, text: "" } }));
    expect(text).not.toContain("Not held");
    expect(text).toContain("May stay blocked for 15.1s after validity ends: 1 node is down or cannot be read");
  });

  it("do not call a revoked lock blocked once too few nodes have its marker", () => {
    const formerHolder = {
      fingerprint: null,
      client: null,
      label: null,
      end: "revoked",
      lostBy: null,
      validityMs: 20_000,
    } as const;
    const lock = lockView("leftover", [["8f3a91c2", 20_000], "-", "-"], { heldForAtLeastMs: 0, freeFromMs: 0 });
    expect(textOf(lockDetail({ ...lock, revoked: true, formerHolder }))).toMatch(/^Validity20.*old holder may rely/);
  });

  it("say that nobody holds a leftover, and why nobody can acquire it", () => {
    const lock = lockView("leftover", [["8f3a91c2", 20_000], ["8f3a91c2", 9000], "-", "-", "?"], {
      heldForAtLeastMs: 0,
      freeFromMs: 9000,
    });
    const text = textOf(lockDetail(lock, { nextChance: { inMs: 9000, text: "" } }));
    expect(text).toContain("Not held, but blocked: 1 node is down or cannot be read");
  });

  it("say of three tokens without a quorum that they differ, and name no holder", () => {
    const tokens = ["8f3a91c2", "8f3a91c2", "1c77d0ab", "1c77d0ab", "2e46fd7e"];
    const specs = tokens.map((token, index): ReadingSpec => [token, 600_000 + 100 * index]);
    const view = lockView("split", specs, { heldForAtLeastMs: 0, freeFromMs: 600_200 });
    const lock = lockDetail(view, {
      nextChance: { inMs: 600_200, text: "" },
      obstacles: obstaclesOf(view, () => undefined),
    });
    expect(textOf(lock)).toContain("Not held, but blocked: the tokens differ.");
    show(<NodeStates lock={{ ...lock, takenAt: null }} />);
    expect(screen.getAllByText("token hash 1c77d0ab")).toHaveLength(2);
    expect(screen.getByRole("region", { name: "Per-node state" }).querySelector("p")).toBeNull();
  });

  it.each([
    [20_000, false],
    [30_000, true],
  ])("are one unless they differ: available in %d ms", (inMs, isShown) => {
    const lock = lockView("held", [["8f3a91c2", 20_000]], { heldForAtLeastMs: 19_800, freeFromMs: 20_000 });
    expect(textOf(lockDetail(lock, { nextChance: { inMs, text: "" } })).includes("after validity ends")).toBe(isShown);
  });

  it.each([19_800, null])("explain the margin for clock drift only beside a validity: %s", (heldForAtLeastMs) => {
    const lock = lockView("held", [["8f3a91c2", 20_000]], { heldForAtLeastMs });
    expect(textOf(lockDetail(lock)).includes("clock drift")).toBe(heldForAtLeastMs !== null);
  });

  it("promise no time while the holder keeps renewing", () => {
    const lock = lockView("held", [["8f3a91c2", 20_000]], {
      heldForAtLeastMs: 19_800,
      freeFromMs: 20_000,
      holderState: { connection: "unknown", renewal: "renewing" },
    });
    const text = textOf(lockDetail(lock, { nextChance: { inMs: 30_000, text: "" } }));
    expect(text).toContain("Validity19.8s");
    expect(text).not.toContain("Available in");
  });

  it("call a free lock free for others only from when enough nodes would grant it", () => {
    expect(textOf(lockDetail(free, { nextChance: { inMs: 0, text: "It can be acquired now." } }))).toContain(
      "Available now",
    );
    textOf(lockDetail(free, { nextChance: { inMs: null, text: "Wait time unknown on a." } }));
    expect(screen.getByText("Wait time unknown on a.", { ignore: "[role=tooltip]" })).toBeTruthy();
    expect(textOf(lockDetail(free, { nextChance: { inMs: 7000, text: "A node is quarantined." } }))).toContain(
      "Available in 7.0s",
    );
  });
});
