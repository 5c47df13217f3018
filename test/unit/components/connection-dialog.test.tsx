import { act, screen, waitFor } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, expect, it } from "vitest";
import { openConnectionDialog } from "@/components/clusters/connection-dialog";
import { judgeProbes } from "@/lib/server/connections/findings";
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
  expect(screen.getByLabelText(/^Show values/)).toHaveProperty("checked", false);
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
    { body: { allowUnreachable: false, showValues: false } },
    { body: { allowUnreachable: true, dryRun: false } },
  ]);
});

it("shows certificates as text, and pins them only on request", { timeout: 20_000 }, async () => {
  const pins = ["AA", "AA", "BB"].map((byte, index) => ({
    host: `redis-${index}`,
    port: 6380,
    fingerprint: Array(32).fill(byte).join(":"),
  }));
  const certificates = pins.map((pin) => ({ ...pin, subject: "CN=<b>x</b>", issuer: "CN=CA", replacesPin: false }));
  let details: object = { outcome: "failed", findings: [], certificates };
  const requests = stubApi({
    "GET /connections": () => [{ connections: [] }],
    "POST /connections": () => [{ code: "connection_failed", message: "", requestId: "r", details }, 422],
  });
  const click = async (label: string) => {
    await userEvent.click(screen.getByText(label));
    await waitFor(() => expect(screen.queryByText("Testing…")).toBeNull());
    return requests.findLast(({ method }) => method === "POST")?.body;
  };
  show(<div />);
  act(() => openConnectionDialog());
  await userEvent.type(await screen.findByLabelText("Addresses"), "a");
  await click("Test");
  expect(screen.getAllByText("CN=<b>x</b>")).toHaveLength(2);
  expect(screen.getByText("redis-0:6380, redis-1:6380").closest("dl")?.textContent).toContain(pins[0]?.fingerprint);
  expect(document.body.textContent).toContain("openssl x509 -noout -fingerprint -sha256");
  expect(document.body.textContent).not.toMatch(/hold ID|baseline|layout|verdict|this engine|intercepting/i);
  expect(await click("Connect")).not.toHaveProperty("pins");

  const renewed = { ...pins[0], fingerprint: Array(32).fill("CC").join(":") };
  details = { ...details, certificates: [{ ...certificates[0], ...renewed, replacesPin: true }] };
  expect(await click("Pin 2 certificates")).toEqual(expect.objectContaining({ pins, dryRun: true }));
  screen.getByText(/may be intercepting/);
  details = { outcome: "failed", findings: [] };
  await click("Pin certificate");
  screen.getByText(/Certificate pinned for redis-0:6380/);
  expect(await click("Connect")).toMatchObject({ pins: [renewed, ...pins.slice(1)], dryRun: false });

  await userEvent.type(screen.getByLabelText("Addresses"), "b");
  expect(await click("Connect")).not.toHaveProperty("pins");
});

it("focuses the password field after a refused login", { timeout: 20_000 }, async () => {
  const details = judgeProbes([{ kind: "failed", node: "a", code: "login" }], false, []);
  stubApi({
    "GET /connections": () => [{ connections: [] }],
    "POST /connections": () => [{ code: "connection_failed", message: "", requestId: "r", details }, 422],
  });
  show(<div />);
  act(() => openConnectionDialog());
  await userEvent.type(await screen.findByLabelText("Addresses"), "a");
  await userEvent.click(screen.getByText("Connect"));
  const password = screen.getByLabelText("Password");
  await waitFor(() => expect(document.activeElement).toBe(password));
  screen.getByText("Wrong or missing username or password.");
});

it("says that a refused login used the password in the URL", { timeout: 20_000 }, async () => {
  const details = judgeProbes([{ kind: "failed", node: "a", code: "login" }], false, []);
  stubApi({
    "GET /connections": () => [{ connections: [] }],
    "POST /connections": () => [{ code: "connection_failed", message: "", requestId: "r", details }, 422],
  });
  show(<div />);
  act(() => openConnectionDialog());
  await userEvent.type(await screen.findByLabelText("Addresses"), "redis://:old@a");
  await userEvent.type(screen.getByLabelText("Password"), "new{Enter}");
  await screen.findByText(/The password in the URL was used/);
});

it("suggests a name that no other connection has", async () => {
  stubApi({ "GET /connections": () => [{ connections: [{ id: "my-redis" }, { id: "my-redis-2" }] }] });
  show(<div />);
  act(() => openConnectionDialog());
  const name = await screen.findByDisplayValue("my-redis-3");
  expect(name.closest("details")?.open).toBe(false);
  await userEvent.type(name, "{Backspace}2");
  screen.getByText("Another connection has this name.");
});

it("keeps the saved password and key if their fields are erased again", { timeout: 20_000 }, async () => {
  const connection = { id: "own", nodes: "rediss://a", hasPassword: true, tlsCert: "PEM", settings: [] };
  const requests = stubApi({
    "GET /connections": () => [{ connections: [connection] }],
    "POST /connections": () => [{ connection, findings: [], outcome: "passed" }],
  });
  show(<div />);
  act(() => openConnectionDialog("own"));
  for (const label of ["Password", "Client key"])
    await userEvent.type(await screen.findByLabelText(label), "x{Backspace}");
  await userEvent.click(screen.getByText("Test"));
  const body = requests.find(({ method }) => method === "POST")?.body;
  expect(body).toMatchObject({ id: "own" });
  expect(body).not.toHaveProperty("password");
  expect(body).not.toHaveProperty("tlsKey");
});

it("removes the saved password only while that is checked", { timeout: 20_000 }, async () => {
  const connection = { id: "own", nodes: "redis://a", hasPassword: true, settings: [] };
  const requests = stubApi({
    "GET /connections": () => [{ connections: [connection] }],
    "POST /connections": () => [{ connection, findings: [], outcome: "passed" }],
  });
  const submit = async () => {
    await userEvent.click(screen.getByText("Test"));
    await waitFor(() => expect(screen.queryByText("Testing…")).toBeNull());
    return requests.findLast(({ method }) => method === "POST")?.body;
  };
  show(<div />);
  act(() => openConnectionDialog("own"));
  const box = await screen.findByLabelText("Remove saved password");
  await userEvent.click(box);
  expect(await submit()).toHaveProperty("password", "");
  await userEvent.click(box);
  expect(await submit()).not.toHaveProperty("password");

  await userEvent.click(box);
  await userEvent.type(screen.getByLabelText("Password"), "new");
  expect(box).toHaveProperty("checked", false);
  expect(await submit()).toHaveProperty("password", "new");
});

it("states the cost of MONITOR once Identify holders is checked", async () => {
  stubApi({ "GET /connections": () => [{ connections: [] }] });
  show(<div />);
  act(() => openConnectionDialog());
  const box = await screen.findByLabelText("Identify holders");
  expect(screen.queryByText(/MONITOR/)).toBeNull();
  await userEvent.click(box);
  expect(screen.getByText(/MONITOR.*It costs Redis/)).toBeTruthy();
});
