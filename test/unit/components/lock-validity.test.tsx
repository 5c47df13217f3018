import { afterEach, describe, expect, it } from "vitest";
import { LockValidity } from "@/components/locks/detail/lock-validity";
import type { LockDetail } from "@/lib/contract";
import { clearBrowser, show } from "../../support/browser/browser-rig";
import { lockDetail, lockView, type ReadingSpec } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

/** The text of the box for a lock on these nodes, read just now. */
function textOf(lock: LockDetail): string {
  return show(<LockValidity lock={{ ...lock, takenAt: null }} />).container.textContent;
}

const free = lockView("free", ["-", "-", "-"], { heldForAtLeastMs: 0, freeFromMs: 0 });

describe("the two clocks of a lock", () => {
  it("never say that nobody holds a lock that a silent node may complete", () => {
    const specs: ReadingSpec[] = [["8f3a91c2", 20_000], "-", "?"];
    const lock = lockView("possibly_held", specs, { heldForAtLeastMs: 0, freeFromMs: 20_000 });
    const text = textOf(lockDetail(lock, { nextChance: { inMs: 20_000, text: "" } }));
    expect(text).not.toContain("Not held");
    expect(text).toContain("Holder unknown: c is down or cannot be read. Treat the lock as held.");
  });

  it("do not promise either that it is over for a holder whose last key may be on a silent node", () => {
    const specs: ReadingSpec[] = [["8f3a91c2", 20_000], ["8f3a91c2", 20_000], ["8f3a91c2", 5000], "?", "-"];
    const lock = lockView("held", specs, { heldForAtLeastMs: 4900, freeFromMs: 20_000 });
    const text = textOf(lockDetail(lock, { nextChance: { inMs: 20_000, text: "" } }));
    expect(text).not.toContain("Not held");
    expect(text).toContain("May still be held for 15.1s after validity ends: d is down or cannot be read");
  });

  it("say that nobody holds a leftover, and why nobody can acquire it", () => {
    const lock = lockView("leftover", [["8f3a91c2", 20_000], ["8f3a91c2", 9000], "-", "-", "?"], {
      heldForAtLeastMs: 0,
      freeFromMs: 9000,
    });
    const text = textOf(lockDetail(lock, { nextChance: { inMs: 9000, text: "" } }));
    expect(text).toContain("Not held, but blocked: e is down or cannot be read");
  });

  it.each([
    [20_000, false],
    [30_000, true],
  ])("are one unless they differ: available in %d ms", (inMs, isShown) => {
    const lock = lockView("held", [["8f3a91c2", 20_000]], { heldForAtLeastMs: 19_800, freeFromMs: 20_000 });
    expect(textOf(lockDetail(lock, { nextChance: { inMs, text: "" } })).includes("Available in")).toBe(isShown);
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
    expect(text).toContain("Valid for");
    expect(text).not.toContain("Available in");
  });

  it("call a free lock free for others only from when enough nodes would grant it", () => {
    expect(textOf(lockDetail(free, { nextChance: { inMs: 0, text: "" } }))).toContain("Available now");
    expect(textOf(lockDetail(free, { nextChance: { inMs: null, text: "" } }))).toContain("Availability unknown");
    expect(textOf(lockDetail(free, { nextChance: { inMs: 7000, text: "" } }))).toContain("Available in 7.0s");
  });
});
