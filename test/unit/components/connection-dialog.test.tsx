import { act, screen } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, expect, it } from "vitest";
import { openConnectionDialog } from "@/components/clusters/connection-dialog";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";

afterEach(clearBrowser);

it("names the locks that a change or removal releases", { timeout: 20_000 }, async () => {
  const connection = {
    id: "own",
    nodes: "redis://a",
    keyPatterns: "",
    readOnly: false,
    hasPassword: false,
    tlsCa: "",
    tlsCert: "",
    settings: [],
    keptAlive: ["deploy"],
  };
  stubApi({
    "GET /connections": () => [{ connections: [connection] }],
    "POST /connections": () => [{ connection, findings: [], outcome: "passed", releases: ["deploy"] }],
  });
  show(<div />);
  act(() => openConnectionDialog("own"));
  await userEvent.click(await screen.findByText("Test"));
  await screen.findByText("Release and save");
  expect(screen.getByText(/Saving releases/).textContent).toContain("deploy");
  await userEvent.click(screen.getByText("Remove…"));
  expect((await screen.findByText(/Removing releases/)).textContent).toContain("deploy");
});

it("offers to connect without a quorum", { timeout: 20_000 }, async () => {
  const details = { outcome: "quorum_unreachable", findings: [{ level: "error", text: "No quorum." }] };
  const requests = stubApi({
    "GET /connections": () => [{ connections: [] }],
    "POST /connections": () => [{ code: "connection_failed", message: "", requestId: "r", details }, 422],
  });
  show(<div />);
  act(() => openConnectionDialog());
  await userEvent.type(await screen.findByLabelText("Addresses"), "a,b,c");
  await userEvent.click(screen.getByText("Connect"));
  await screen.findByText("No quorum.");
  await userEvent.click(await screen.findByText("Connect anyway"));
  expect(requests.filter(({ method }) => method === "POST")).toMatchObject([
    { body: { allowUnreachable: false } },
    { body: { allowUnreachable: true, dryRun: false } },
  ]);
});
