import { fireEvent, screen } from "@testing-library/react";
import { afterEach, expect, test } from "vitest";
import { Timeline } from "@/components/locks/detail/timeline";
import { clearBrowser, show } from "../../support/browser/browser-rig";
import { lockDetail, lockView } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

test("only consecutive renewals share a row", () => {
  const kinds = ["seen", "renewed", "verdict", "renewed", "renewed", "renewed"] as const;
  const timeline = kinds.map((kind, index) => ({ kind, at: 1000 * index, text: kind, fingerprint: "8f3a91c2" }));
  const lock = lockDetail(lockView("held", [["8f3a91c2", 20_000]]), { timeline });
  show(<Timeline lock={{ ...lock, takenAt: null }} />);
  fireEvent.click(screen.getByRole("button", { name: "Timeline" }));
  const rows = screen.getAllByRole("listitem");
  expect(rows).toHaveLength(4);
  expect(rows[0]?.textContent).toContain("3 renewals observed since");
});
