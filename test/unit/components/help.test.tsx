import { screen, within } from "@testing-library/react";
import { afterEach, expect, it } from "vitest";
import { HelpDialog } from "@/components/layout/help-dialog";
import { LOCK_STATUS_TABLE } from "@/lib/contract";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { clusterOf } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

it("says of every status word what it means and what to do", async () => {
  stubApi({ "GET /cluster": () => [clusterOf()] });
  show(<HelpDialog />);
  const [, ...rows] = within(await screen.findByRole("table", { name: "Lock status" })).getAllByRole("row");
  expect(rows.map(({ textContent }) => textContent)).toEqual(
    Object.values(LOCK_STATUS_TABLE).map(({ label, meaning, action }) => label + meaning + action),
  );
});
