import { act, fireEvent, screen, waitFor, within } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, describe, expect, it, vi } from "vitest";
import type { LabEvent } from "@/lib/contract";
import { clearBrowser } from "../../support/browser/browser-rig";
import { inWords, linesOf, openLab, PLAYING, RUN } from "../../support/lab/lab-page";

afterEach(clearBrowser);

describe("the replay", () => {
  it("shows of every part only what had happened", async () => {
    await openLab();
    fireEvent.change(await screen.findByRole("slider", { name: "Playback position" }), { target: { value: "430" } });
    expect(linesOf(screen.getByRole("region", { name: "Event log" }))).toEqual(inWords(RUN.events.slice(0, 8)));
    expect(screen.getByRole("img", { name: /never two holders/ })).toBeTruthy();
    expect(screen.getByText("Checks appear when the run ends")).toBeTruthy();
    expect(screen.getByText("Token on 0 of 1 node")).toBeTruthy();
  });

  it("steps from event to event, and past the last one to the end", async () => {
    await openLab();
    await userEvent.click(await screen.findByRole("button", { name: "Go to start" }));
    const forward = screen.getByRole("button", { name: "Step forward" });
    const count = () => linesOf(screen.getByRole("region", { name: "Event log" })).length;
    await userEvent.click(forward);
    expect(count()).toBe(4);
    await userEvent.click(forward);
    expect(count()).toBe(6);
    await userEvent.click(screen.getByRole("button", { name: "Step back" }));
    expect(count()).toBe(4);
    for (let steps = 0; steps < 5; steps += 1) await userEvent.click(forward);
    expect(screen.getByText("Not as expected")).toBeTruthy();
  });

  it("plays to the end by itself", async () => {
    await openLab();
    await userEvent.click(await screen.findByRole("button", { name: "Go to start" }));
    await userEvent.selectOptions(screen.getByLabelText("Speed"), "4");
    await userEvent.click(screen.getByRole("button", { name: "Play" }));
    expect(screen.getByText("Checks appear when the run ends")).toBeTruthy();
    expect(await screen.findByText("Not as expected", {}, { timeout: 5000 })).toBeTruthy();
    expect(screen.getByRole("button", { name: "Replay" })).toBeTruthy();
  });

  it("goes from one event to the next without motion where none is wanted", async () => {
    const still = { matches: true, addEventListener() {}, removeEventListener() {} };
    vi.stubGlobal("matchMedia", () => still);
    await openLab();
    const slider = await screen.findByRole<HTMLInputElement>("slider", { name: "Playback position" });
    fireEvent.change(slider, { target: { value: "510" } });
    await userEvent.click(screen.getByRole("button", { name: "Play" }));
    await waitFor(() => expect(screen.getByRole("button", { name: "Pause" })).toBeTruthy());
    expect(slider.value).toBe("501");
  });
});

describe("a prediction", () => {
  const search = "?scenario=crash-restart&seed=7&predict=1";

  it("is asked right before it happens, and scored at the end by the record", async () => {
    await openLab({ search });
    const card = within(await screen.findByRole("region", { name: "Prediction" }));
    const log = screen.getByRole("region", { name: "Event log" });
    expect(linesOf(log)).toEqual(inWords(RUN.events.slice(0, 5)));
    expect(screen.queryByText("Not as expected")).toBeNull();
    expect(screen.queryByText("Only without the guard.")).toBeNull();
    await userEvent.click(card.getByRole("button", { name: "No" }));
    expect(screen.queryByRole("region", { name: "Prediction" })).toBeNull();
    await userEvent.click(screen.getByRole("button", { name: "Go to end" }));
    const score = await screen.findByRole("region", { name: "Score" });
    expect(score.textContent).toContain("Correct predictions: 0 of 1");
    expect(score.textContent).toContain("Will B be granted it? Yes (your prediction: No)");
    expect(screen.getByText("Only without the guard.")).toBeTruthy();
  });

  it("is asked by itself of whoever sees a run from its beginning, until he wants to be asked no more", async () => {
    const { onUrlUpdate } = await openLab({ run: PLAYING, search: "?scenario=crash-restart&seed=7" });
    const card = within(await screen.findByRole("region", { name: "Prediction" }));
    expect(screen.getByRole("status").textContent).toContain("Question: Will B be granted it?");
    await userEvent.click(card.getByRole("button", { name: "Skip all" }));
    expect(onUrlUpdate.mock.lastCall?.[0].queryString).toContain("predict=0");
    await waitFor(() => expect(screen.queryByRole("region", { name: "Prediction" })).toBeNull());
  });

  it("takes the focus, but not from a field in use: another page may have started the run", async () => {
    const search = "?scenario=crash-restart&seed=7";
    const { stream } = await openLab({ run: null, search });
    const field = await screen.findByLabelText("Seed");
    field.focus();
    act(() => stream.send("run", { run: PLAYING }));
    await screen.findByRole("region", { name: "Prediction" });
    expect(document.activeElement).toBe(field);
    field.blur();
    act(() => stream.send("run", { run: { ...PLAYING, id: "r2" } }));
    await waitFor(() => expect(document.activeElement).toBe(screen.getByRole("region", { name: "Prediction" })));
  });

  it("is not asked of who opens a run that is over, unless the address says so", async () => {
    await openLab({ search: "?scenario=crash-restart&seed=7" });
    expect(await screen.findByText("Not as expected")).toBeTruthy();
    expect(screen.queryByRole("region", { name: "Prediction" })).toBeNull();
  });

  it("cannot be scrubbed past, but can be left open", async () => {
    await openLab({ search });
    await screen.findByRole("region", { name: "Prediction" });
    await userEvent.click(screen.getByRole("button", { name: "Go to end" }));
    expect(screen.getByRole("region", { name: "Prediction" })).toBeTruthy();
    await userEvent.click(screen.getByRole("button", { name: "Skip" }));
    await userEvent.click(screen.getByRole("button", { name: "Go to end" }));
    expect((await screen.findByRole("region", { name: "Score" })).textContent).toContain("(skipped)");
  });
});

it("keeps the seed among the advanced options, and plays the one that is chosen there", async () => {
  const { seen } = await openLab();
  expect((await screen.findByLabelText("Seed")).closest("details")?.open).toBe(false);
  await userEvent.click(screen.getByText("Steps and seed"));
  await userEvent.type(screen.getByLabelText("Seed"), "1");
  await userEvent.click(screen.getByRole("button", { name: "Run" }));
  expect(seen.find(({ method }) => method === "POST")?.body).toMatchObject({ scenario: "crash-restart", seed: 71 });
});

describe("the sandbox", () => {
  const run = { ...PLAYING, scenario: "sandbox" } as const;
  const search = "?scenario=sandbox&seed=7";

  it("does to any node and client what is clicked, and says what was done", async () => {
    const { seen } = await openLab({ run, search });
    const sandbox = within(await screen.findByRole("region", { name: "Commands" }));
    await userEvent.click(within(sandbox.getByRole("group", { name: "Node a" })).getByRole("button", { name: "Kill" }));
    expect(await sandbox.findByText("Node a was killed.")).toBeTruthy();
    await userEvent.click(screen.getByRole("button", { name: "Bob" }));
    expect(sandbox.queryByRole("group", { name: "Node a" })).toBeNull();
    await userEvent.click(sandbox.getByRole("button", { name: "Block responses" }));
    const commands = seen.filter(({ path }) => path === "/lab/runs/r1/commands").map(({ body }) => body);
    expect(commands).toEqual([
      { on: "node", node: "a", act: "kill" },
      { on: "link", client: "B", node: "a", act: "deafen" },
    ]);
  });

  it("offers what makes sense: nothing for the dead, and what is paused can be resumed", async () => {
    const faults = [
      { target: "client A", text: "killed (SIGKILL)", act: "kill" },
      { target: "client B", text: "paused (SIGSTOP)", act: "pause" },
    ] as const;
    const events: LabEvent[] = [
      ...run.events,
      ...faults.map((fault): LabEvent => ({ ...fault, atMs: 600, kind: "fault", links: [] })),
      { atMs: 700, kind: "node", node: "a", state: "down", keys: [] },
    ];
    await openLab({ run: { ...run, events }, search });
    const sandbox = within(await screen.findByRole("region", { name: "Commands" }));
    const labels = async (name: string) => {
      await userEvent.click(screen.getByRole("button", { name }));
      const buttons = within(sandbox.getByRole("group", { name })).queryAllByRole("button");
      return buttons.map(({ textContent }) => textContent);
    };
    expect(await labels("Node a")).toEqual(["Start empty", "Start with data"]);
    expect(await labels("Alice")).toEqual([]);
    expect((await labels("Bob")).slice(0, 2)).toEqual(["Resume", "Kill"]);
  });

  it("says of each control whether what it does is real", async () => {
    const missing: LabEvent = { atMs: 4, kind: "left_out", text: "slow disks", because: "no C compiler is there" };
    await openLab({ run: { ...run, events: [missing, ...run.events] }, search });
    const sandbox = within(await screen.findByRole("region", { name: "Commands" }));
    expect(sandbox.getByRole("button", { name: "Clock +10s (emulated)" })).toBeTruthy();
    expect(sandbox.queryByRole("button", { name: "Slow disk" })).toBeNull();
    expect(
      sandbox.getByText(/Clock skew is emulated and slow disks are unavailable, because no C compiler/),
    ).toBeTruthy();
  });

  it("obeys nobody but its driver, and is gone with the run", async () => {
    const { seen, stream } = await openLab({ run, search });
    act(() => stream.send("audience", { viewers: 2, driver: "somebody-else" }));
    const sandbox = within(await screen.findByRole("region", { name: "Commands" }));
    await userEvent.click(sandbox.getByRole("button", { name: /^Clear all faults/ }));
    expect(seen.some(({ path }) => path === "/lab/runs/r1/commands")).toBe(false);
    act(() => stream.send("run", { run: { ...run, state: "stopped" } }));
    expect(screen.queryByRole("region", { name: "Commands" })).toBeNull();
  });
});
