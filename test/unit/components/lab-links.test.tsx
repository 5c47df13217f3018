import { fireEvent, screen, within } from "@testing-library/react";
import { afterEach, describe, expect, it } from "vitest";
import { lanesOf } from "@/components/lab/picture/lanes";
import { sceneOf } from "@/components/lab/scene/scene";
import { linksAt, linkWords } from "@/components/lab/scene/scene-links";
import type { LabEvent, LabFault, LabFaultEvent, LabLink, LabRun } from "@/lib/contract";
import { clearBrowser } from "../../support/browser/browser-rig";
import { openLab, RUN } from "../../support/lab/lab-page";

afterEach(clearBrowser);

const OPEN = { client: "A", node: "a", way: "open", isDeaf: false, lateMs: 0 } as const;

function faultOf(atMs: number, act: LabFault, link: Partial<LabLink>): LabEvent {
  return { atMs, kind: "fault", target: "link", text: act, act, links: [{ ...OPEN, ...link }] };
}

const CUT = faultOf(300, "cut", { way: "cut" });
const withEvents = (events: readonly LabEvent[]): LabRun => ({
  ...RUN,
  events: [...RUN.events, ...events].toSorted((a, b) => a.atMs - b.atMs),
});

describe("the ways between clients and nodes", () => {
  it.each([
    [{ way: "cut" }, "cut", "cut"],
    [{ way: "refused" }, "refused", "refused"],
    [{ isDeaf: true }, "deaf", "replies lost"],
    [{ lateMs: 40.4 }, "late", "+40ms"],
    [{ isDeaf: true, lateMs: 40 }, "deaf", "replies lost, +40ms"],
  ] as const)("with %j look %s and are called %s", (link, look, text) => {
    expect(linksAt([faultOf(1, "cut", link)])).toEqual([{ client: "A", node: "a", look, text }]);
  });

  it("are as the last fault has left them, and nothing once they are open", () => {
    const mended = faultOf(900, "heal", {});
    expect(linksAt([CUT, faultOf(800, "delay", { lateMs: 7 })])).toMatchObject([{ look: "late" }]);
    expect(linksAt([CUT, mended])).toEqual([]);
    const run = withEvents([CUT, mended]);
    expect([299, 300, 899, 900].map((atMs) => sceneOf(run, atMs).clients[0]?.links.length)).toEqual([0, 1, 1, 0]);
  });

  it("are said together where they are alike", () => {
    const links = linksAt([
      CUT,
      faultOf(1, "cut", { way: "cut", node: "b" }),
      faultOf(2, "deafen", { isDeaf: true, node: "c" }),
    ]);
    expect(linkWords(links)).toBe("a, b cut; c replies lost");
  });

  it("are drawn each in a way of its own, and named on the card of the client", async () => {
    const faults = [CUT, faultOf(300, "deafen", { client: "B", isDeaf: true })];
    await openLab({ run: withEvents(faults) });
    const card = within(await screen.findByRole("list", { name: "Clients" })).getAllByRole("listitem")[0];
    expect(card?.textContent).toContain("Links: a cut");
    const wires = [...document.querySelectorAll("line[data-wire]")].map((line) => line.getAttribute("data-wire"));
    expect(wires).toEqual(expect.arrayContaining(["cut", "deaf"]));
  });
});

describe("the process of a client", () => {
  const done = (atMs: number, act: LabFault, client = "A"): LabEvent => {
    return { atMs, kind: "fault", target: `client ${client}`, text: act, act, links: [] };
  };
  const clientA = (run: LabRun, atMs: number) => sceneOf(run, atMs).clients[0];

  it("believes while it is paused what it did before, also when its time is over", () => {
    const run = withEvents([done(1000, "pause"), done(7000, "heal")]);
    expect(clientA(run, 6999)).toMatchObject({ process: "paused", beliefs: [{ untilMs: 6000, left: 0 }] });
    expect(clientA(run, 7000)).toMatchObject({ process: "up", beliefs: [] });
  });

  it("believes nothing once it is killed, and is shown so", async () => {
    const run = withEvents([done(1000, "kill")]);
    expect(clientA(run, 999)).toMatchObject({ process: "up", beliefs: [{ untilMs: 6000 }] });
    expect(clientA(run, 1000)).toMatchObject({ process: "killed", beliefs: [] });
    await openLab({ run });
    const card = within(await screen.findByRole("list", { name: "Clients" })).getAllByRole("listitem")[0];
    expect(card?.textContent).toContain("killed");
  });

  it("leaves its card to who lives when there are too many", () => {
    const others = [..."CDEFGHI"].map((client): LabEvent => ({ atMs: 4, kind: "client", client, text: "", pid: 1 }));
    const names = (events: readonly LabEvent[]) =>
      sceneOf(withEvents([...others, ...events]), 2000).clients.map(({ name }) => name);
    expect(names([]).join("")).toBe("ABCDEFGH");
    expect(names([done(1000, "kill"), done(1001, "kill", "B")]).join("")).toBe("BCDEFGHI");
  });
});

describe("a node whose process runs", () => {
  const measured = (atMs: number, offsetMs: number): LabEvent => ({ atMs, kind: "clock", node: "a", offsetMs });
  const fault: LabFaultEvent = { atMs: 900, kind: "fault", target: "node a", text: "", act: "clock", links: [] };
  const troublesAt = (run: LabRun, atMs: number) => sceneOf(run, atMs).nodes[0]?.troubles.map(({ text }) => text);

  it("has on its card that its clock is wrong, as long as it is", async () => {
    const run = withEvents([measured(5, 3), measured(1000, 10_004), measured(2000, -2), measured(3000, -5000)]);
    expect([999, 1000, 2000].map((atMs) => troublesAt(run, atMs))).toEqual([[], ["clock 10s ahead"], []]);
    await openLab({ run });
    const nodes = within(await screen.findByRole("list", { name: "Nodes" }));
    expect(nodes.getByText("clock 5s behind")).toBeTruthy();
  });

  it("tells an emulated clock from a real one", () => {
    const run = withEvents([{ ...fault, isEmulated: true }, measured(1000, 10_000)]);
    expect(troublesAt(run, 1000)).toEqual(["clock 10s ahead, emulated"]);
  });

  it("has there that its disk is slow, also when something else was done to it since", () => {
    const slow: LabEvent = { ...fault, act: "disk", fsyncMs: 500 };
    const run = withEvents([slow, { ...fault, atMs: 1000 }, { ...fault, atMs: 1100, act: "heal", fsyncMs: 0 }]);
    expect([1000, 1100].map((atMs) => troublesAt(run, atMs))).toEqual([["slow disk: fsync 500ms"], []]);
  });
});

describe("the TTL of a key", () => {
  it("drains between two looks at its node, and is none for a key without an end", () => {
    const expiryAt = (atMs: number) => sceneOf(RUN, atMs).nodes[0]?.keys[0]?.expiry;
    expect(expiryAt(120)).toEqual({ leftMs: 6000 });
    expect(expiryAt(200)).toEqual({ leftMs: 5920 });
    const endless = RUN.events.map((event) =>
      event.kind === "node" ? { ...event, keys: event.keys.map((key) => ({ ...key, expiry: null })) } : event,
    );
    expect(sceneOf({ ...RUN, events: endless }, 150).nodes[0]?.keys[0]?.expiry).toBeNull();
  });

  it("is drawn from the record at any moment, with the time beside it", async () => {
    await openLab();
    const moment = await screen.findByRole("slider", { name: "Playback position" });
    const node = () => within(screen.getByRole("list", { name: "Nodes" })).getByRole("listitem");
    fireEvent.change(moment, { target: { value: "200" } });
    expect(node().textContent).toContain("TTL 5.9s");
  });

  it("leaves the bar of the key whole when its end is put off", () => {
    const later = { leftMs: 8000, ofMs: 8000 };
    const event: LabEvent = {
      ...{ atMs: 150, kind: "node", node: "a", state: "up" },
      keys: [{ resource: "orders", holder: "11111111", expiry: later }],
    };
    expect(lanesOf(withEvents([event])).nodes[0]?.keys).toEqual([
      { resource: "orders", holder: "11111111", fromMs: 120, untilMs: 210 },
    ]);
  });
});
