import { screen } from "@testing-library/react";
import { afterEach, expect, it } from "vitest";
import { RowActions } from "@/components/locks/list/row-actions";
import type { LockState } from "@/lib/contract";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { HELD_SPECS, lockView } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

it.each<[Partial<LockState>, string[]]>([
  [{}, ["Force-expire job"]],
  [{ advisedAction: "force_expire" }, ["Force-expire job"]],
  [{ advisedAction: "revoke" }, []],
  [{ certainty: "possible" }, []],
])("a row with %o has the buttons %o before its menu", (fields, buttons) => {
  stubApi({});
  show(<RowActions lock={{ ...lockView("held", HELD_SPECS, { resource: "job" }), ...fields }} />);
  const labels = screen.getAllByRole("button").map((button) => button.getAttribute("aria-label"));
  expect(labels).toEqual([...buttons, "More actions for job"]);
});
