import { act, fireEvent, screen, waitFor, within } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, describe, expect, it, vi } from "vitest";
import { wordsOf } from "@/components/lab/lab-words";
import { lanesOf } from "@/components/lab/picture/lanes";
import type { LabEvent } from "@/lib/contract";
import { clearBrowser } from "../../support/browser/browser-rig";
import { inWords, LAB, linesOf, openLab, PLAYING, RUN } from "../../support/lab/lab-page";

afterEach(clearBrowser);

describe("the lab", () => {
  it("opens with a diagram of the chosen nodes, and starts nothing", async () => {
    const { seen } = await openLab({ run: null });
    expect(within(await screen.findByRole("list", { name: "Nodes" })).getAllByText("free")).toHaveLength(5);
    expect(seen.filter(({ method }) => method !== "GET")).toEqual([]);
  });

  it("shows what just happened, and the verdict with what was not so", async () => {
    await openLab();
    const verdict = within(await screen.findByRole("region", { name: "Result" }));
    expect(verdict.getByText("Not as expected")).toBeTruthy();
    expect(verdict.getByText(/With the guard no two did/).textContent).toContain("no");
    expect(screen.getByRole("status").textContent).toContain("two holders");
  });

  it("has the verdict above a finished run, with the log folded and the exports in one menu", async () => {
    await openLab();
    const verdict = await screen.findByRole("region", { name: "Result" });
    expect(verdict.compareDocumentPosition(screen.getByRole("figure"))).toBe(Node.DOCUMENT_POSITION_FOLLOWING);
    expect(document.querySelector("details[open]")).toBeNull();
    await userEvent.click(screen.getByRole("button", { name: "Export" }));
    expect(screen.getAllByRole("menuitem").map((item) => item.firstChild?.textContent)).toEqual(["JSON", "SVG"]);
  });

  it("has no card for a client that is idle at the end", async () => {
    const idle: LabEvent = { atMs: 0, kind: "client", client: "C", pid: 7, text: "bystander" };
    await openLab({ run: { ...RUN, events: [idle, ...RUN.events] } });
    const cards = within(await screen.findByRole("list", { name: "Clients" }));
    expect(cards.queryByRole("listitem", { name: "Carol" })).toBeNull();
    fireEvent.change(screen.getByRole("slider"), { target: { value: 300 } });
    await cards.findByRole("listitem", { name: "Carol" });
  });

  it("says in the record all that the picture shows", async () => {
    await openLab();
    const log = await screen.findByRole("region", { name: "Event log" });
    expect(linesOf(log)).toEqual(inWords(RUN.events));
    expect(screen.getByRole("img", { name: /two holders once/ })).toBeTruthy();
    expect(screen.getByRole("list", { name: "Two holders" }).textContent).toBe(
      "Two holders: Alice and Bob both hold orders from 0.50s to 4.00s.",
    );
  });

  it("says of each fault whether it is real", () => {
    const done = { atMs: 1, target: "node a", text: "clock restored" };
    const fault: LabEvent = { ...done, kind: "fault", act: "heal", links: [] };
    expect(wordsOf(fault)).toBe("Node a clock restored.");
    expect(wordsOf({ ...fault, isEmulated: true })).toBe("Emulated: Node a clock restored.");
  });

  it("plays the chosen scenario again with its seed and as many masters as chosen", async () => {
    const { seen } = await openLab();
    await userEvent.selectOptions(await screen.findByLabelText("Node count"), "7");
    await userEvent.selectOptions(screen.getByLabelText("Node count"), "5");
    await userEvent.click(screen.getByRole("button", { name: "Run again" }));
    const post = seen.find(({ method }) => method === "POST");
    expect(post).toMatchObject({ path: "/lab/runs", body: { scenario: "crash-restart", seed: 7, n: 5 } });
  });

  it("keeps what to play in the URL", async () => {
    const { onUrlUpdate } = await openLab();
    await userEvent.click(await screen.findByRole("radio", { name: /One master/ }));
    expect(onUrlUpdate.mock.lastCall?.[0].queryString).not.toContain("crash-restart");
    expect(screen.queryByLabelText("Node count")).toBeNull();
  });

  it("shows the chosen scenario in place of the last run, and scrolls to Run", async () => {
    const scrolled = vi.spyOn(window, "scrollTo");
    await openLab({ search: "?scenario=crash-restart&seed=7&predict=0&run=r1" });
    await screen.findByRole("region", { name: "Result" });
    await userEvent.click(screen.getByRole("radio", { name: /One master/ }));
    expect(await screen.findByRole("heading", { name: "Not started" })).toBeTruthy();
    expect(screen.queryByRole("region", { name: "Result" })).toBeNull();
    expect(scrolled).toHaveBeenCalledWith({ top: 0 });
  });

  it("leads to the run of another scenario while that is on", async () => {
    await openLab({ run: PLAYING, search: "?scenario=single-instance&predict=0" });
    await userEvent.click(await screen.findByRole("button", { name: "Show its run" }));
    expect(await screen.findByRole("heading", { name: "Crash and restart: 5 nodes, seed 7" })).toBeTruthy();
  });

  it("leads on to the scenario that is best seen next", async () => {
    const { onUrlUpdate } = await openLab();
    await userEvent.click(await screen.findByRole("button", { name: "Next: Sandbox" }));
    expect(onUrlUpdate.mock.lastCall?.[0].queryString).toContain("scenario=sandbox");
  });

  it("stops a run that is on, and has no verdict before its end", async () => {
    const { seen } = await openLab({ run: PLAYING });
    expect(await screen.findByText("Checks appear when the run ends")).toBeTruthy();
    await userEvent.click(screen.getByRole("button", { name: /Stop run/ }));
    expect(seen.some(({ method, path }) => method === "DELETE" && path === "/lab/runs/r1")).toBe(true);
  });

  it("says why nothing can be started, and starts nothing", async () => {
    const reason = "This console is read-only: it starts no processes.";
    const { seen } = await openLab({ lab: { ...LAB, unavailableBecause: reason }, run: null });
    expect((await screen.findByRole("alert")).textContent).toBe(reason);
    await userEvent.click(screen.getByRole("button", { name: /^Run/ }));
    expect(seen.some(({ method }) => method === "POST")).toBe(false);
  });
});

describe("the stream", () => {
  it("adds to the record what happened, in the order in which it happened", async () => {
    const { stream } = await openLab({
      run: { ...PLAYING, events: RUN.events.filter(({ kind }) => kind !== "granted") },
    });
    const { events: _, ...status } = RUN;
    const late = RUN.events.filter(({ kind }) => kind === "granted");
    act(() => stream.send("more", { status, events: late }));
    await userEvent.click(await screen.findByRole("button", { name: "Go to end" }));
    expect(linesOf(screen.getByRole("region", { name: "Event log" }))).toEqual(inWords(RUN.events));
  });

  it("is followed by the record, unless somebody has scrolled back to read", async () => {
    const { stream } = await openLab({ run: { ...PLAYING, tookMs: 1000 } });
    const log = await screen.findByRole("region", { name: "Event log" });
    Object.defineProperty(log, "scrollHeight", { value: 900 });
    const { events: _, ...status } = PLAYING;
    const tell = (atMs: number) =>
      act(() => stream.send("more", { status, events: [{ atMs, kind: "told", text: `At ${atMs}.` }] }));
    tell(1001);
    await waitFor(() => expect(log.scrollTop).toBe(900));
    fireEvent.scroll(log, { target: { scrollTop: 100 } });
    tell(1002);
    await within(log).findByText("At 1002.");
    expect(log.scrollTop).toBe(100);
  });

  it("says who drives, and lets another page stop the run only when it has taken over", async () => {
    const { seen, stream } = await openLab({ run: PLAYING });
    act(() => stream.send("audience", { viewers: 2, driver: "somebody-else" }));
    expect(screen.getByText("Controlled by another page. Viewers: 2.")).toBeTruthy();
    await userEvent.click(screen.getByRole("button", { name: /^Stop run/ }));
    expect(seen.some(({ method }) => method === "DELETE")).toBe(false);
    await userEvent.click(screen.getByRole("button", { name: "Take control" }));
    const { viewer } = seen.find(({ path }) => path === "/lab/runs/r1/driver")?.body ?? {};
    act(() => stream.send("audience", { viewers: 2, driver: String(viewer) }));
    expect(screen.getByText("Controlled by this page. Viewers: 2.")).toBeTruthy();
    await userEvent.click(screen.getByRole("button", { name: /^Stop run/ }));
    expect(seen.some(({ method }) => method === "DELETE")).toBe(true);
  });
});

describe("the lanes", () => {
  const lanes = lanesOf(RUN);

  it("end where the run ended, and a belief ends with its key nowhere near it", () => {
    expect(
      lanes.clients.map(({ name, beliefs }) => [name, beliefs.map(({ fromMs, untilMs }) => [fromMs, untilMs])]),
    ).toEqual([
      ["A", [[100, 4000]]],
      ["B", [[500, 4000]]],
    ]);
    expect(lanes.nodes[0]?.keys).toEqual([{ resource: "orders", holder: "11111111", fromMs: 120, untilMs: 210 }]);
    expect(lanes.nodes[0]?.states.map(({ state }) => state)).toEqual(["up", "down", "up"]);
  });

  it("mark where two hold", () => {
    expect(lanes.overlaps).toEqual([
      { fromMs: 500, untilMs: 4000, ids: ["A:1", "B:3"], clients: ["A", "B"], resource: "orders" },
    ]);
  });

  it("put what the nodes have of a token below what its client believes, and what nobody believes in apart", () => {
    expect(lanes.clients[0]?.beliefs[0]).toMatchObject({ presence: [{ fromMs: 120, untilMs: 210, nodes: 1 }] });
    expect(lanes.unclaimed).toEqual([]);
    const stray = { resource: "orders", holder: "99999999", expiry: null };
    const seen = (atMs: number, node: string, keys: (typeof stray)[]): LabEvent => {
      return { atMs, kind: "node", node, state: "up", keys };
    };
    const strays = [seen(1000, "a", [stray]), seen(1500, "b", [stray]), seen(2500, "a", [])];
    expect(lanesOf({ ...RUN, events: [...RUN.events, ...strays] }).unclaimed).toEqual([
      {
        ...{ resource: "orders", holder: "99999999" },
        presence: [
          { fromMs: 1000, untilMs: 1500, nodes: 1 },
          { fromMs: 1500, untilMs: 2500, nodes: 2 },
          { fromMs: 2500, untilMs: 4000, nodes: 1 },
        ],
      },
    ]);
  });
});
