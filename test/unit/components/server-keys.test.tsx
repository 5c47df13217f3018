import { screen } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, expect, test } from "vitest";
import { ServerKeys } from "@/components/overview/server-keys";
import { clearBrowser, type SeenRequest, show, stubApi } from "../../support/browser/browser-rig";
import { clusterOf } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

function open(keys: number): readonly SeenRequest[] {
  const groups = [{ type: "string", keys: 1, expiring: 1, examples: ["resource_name"], rule: null }];
  const seen = stubApi({ "GET /discovery": () => [{ groups }] });
  const nodes = clusterOf()
    .nodes.slice(0, 1)
    .map((node) => ({ ...node, keys }));
  show(<ServerKeys cluster={clusterOf({ nodes })} isFirstRun={false} />);
  return seen;
}

test("a key of a small server is one click away", async () => {
  open(1);
  expect((await screen.findByRole("link", { name: "resource_name" })).getAttribute("href")).toBe(
    "/locks/resource_name",
  );
});

test("a large server is sampled only on request", async () => {
  const seen = open(5_000_000);
  await screen.findByText(/has 5,000,000 keys/);
  expect(seen.map(({ path }) => path)).not.toContain("/discovery");
  await userEvent.click(screen.getByRole("button", { name: "Show some names" }));
  expect(await screen.findByRole("link", { name: "resource_name" })).toBeTruthy();
});
