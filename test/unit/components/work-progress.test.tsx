import { screen } from "@testing-library/react";
import { afterEach, expect, it } from "vitest";
import { LockSection } from "@/components/locks/detail/lock-section";
import { StatusDetails } from "@/components/locks/lock-cells";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { clusterOf, HELD_SPECS, lockDetail, lockView } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

const HELD = lockView("held", HELD_SPECS);
const PROGRESS = { at: HELD.readAt - 3.5 * 3_600_000, note: "row 1,200", isRecent: false, mayBeEarlier: false };
const LOCK = { ...HELD, progress: PROGRESS };
const TEXT = /^Last progress 3h[^:]* ago: row 1,200$/;

it("a row says when the holder last reported progress, and does not repeat it as evidence", async () => {
  const evidence = [{ kind: "no_progress", text: "Last progress 3h ago.", numbers: {} } as const];
  show(<StatusDetails lock={{ ...LOCK, evidence, takenAt: performance.now() }} />);
  await screen.findByText(TEXT);
  expect(document.body.textContent).toMatch(TEXT);
});

it("a lock's page says when the holder last reported progress", async () => {
  stubApi({ "GET /cluster": () => [clusterOf()], "GET /locks/job": () => [lockDetail(LOCK)] });
  show(<LockSection id="job" resource={LOCK.resource} />);
  expect(await screen.findAllByText(/Last progress/)).toHaveLength(1);
  expect(screen.getByText(/Last progress/).textContent).toMatch(TEXT);
});
