import { cleanup, render } from "@testing-library/react";
import { afterEach, describe, expect, it } from "vitest";
import { clientColour } from "@/components/lab/client-colour";
import { recordFile, timelineFile } from "@/components/lab/controls/lab-export";
import { LabPicture } from "@/components/lab/picture/lab-picture";
import { lanesOf } from "@/components/lab/picture/lanes";
import { svgText } from "@/components/lab/picture/svg-file";
import { axisOf, timelineOf } from "@/components/lab/picture/timeline";
import { advanced, movedTo, type Playhead, shownMs } from "@/components/lab/playback/playhead";
import { gateOf, runAt, stopsOf } from "@/components/lab/playback/run-at";
import { sceneOf } from "@/components/lab/scene/scene";
import type { LabEvent, LabRun } from "@/lib/contract";
import { LAB, RUN } from "../../support/lab/lab-page";

afterEach(cleanup);

const NEVER = Number.POSITIVE_INFINITY;

describe("the playhead", () => {
  const head: Playhead = { mode: "playing", atMs: 1000, speed: 2, readMs: 0, restMs: 0 };
  const rests = [] as const;

  it("goes on by the speed, and stops at the end of a run that is over", () => {
    const reach = { edgeMs: 4000, isOn: false, gateMs: NEVER, rests };
    expect(advanced(head, 100, reach)).toEqual({ ...head, atMs: 1200 });
    expect(advanced(head, 5000, reach)).toEqual({ ...head, mode: "paused", atMs: 4000 });
  });

  it("follows a run that is on once it has caught up with it", () => {
    const caught = advanced(head, 5000, { edgeMs: 4000, isOn: true, gateMs: NEVER, rests });
    expect(caught).toEqual({ ...head, mode: "following", atMs: 4000 });
    expect(advanced(caught, 100, { edgeMs: 4100, isOn: true, gateMs: NEVER, rests }).atMs).toBe(4100);
  });

  it("waits at an open question, and plays on from there, not from the present", () => {
    const following: Playhead = { ...head, mode: "following", atMs: 3000, speed: 1 };
    const late = advanced(following, 100, { edgeMs: 3100, isOn: true, gateMs: 2900, rests });
    expect(late).toEqual({ ...following, mode: "playing", atMs: 2900 });
    expect(advanced(late, 1000, { edgeMs: 4000, isOn: true, gateMs: 2900, rests }).atMs).toBe(2900);
    expect(advanced(late, 500, { edgeMs: 4000, isOn: true, gateMs: NEVER, rests }).atMs).toBe(3400);
    expect(shownMs({ ...head, atMs: 9000 }, { edgeMs: 4000, gateMs: 2900 })).toBe(2900);
  });

  it("does not move while it is paused", () => {
    const paused: Playhead = { ...head, mode: "paused" };
    expect(advanced(paused, 5000, { edgeMs: 9000, isOn: true, gateMs: NEVER, rests })).toBe(paused);
  });

  it("rests at each sentence for as long as it takes to read it, also at one that is heard of late", () => {
    const reach = { edgeMs: 4000, isOn: true, gateMs: NEVER, rests: [{ atMs: 3900, text: "", forMs: 500 }] };
    const resting = advanced({ ...head, mode: "following", atMs: 3990 }, 100, reach);
    expect(resting).toEqual({ ...head, mode: "playing", atMs: 3900, readMs: 3900, restMs: 500 });
    const rested = advanced(advanced(resting, 200, reach), 100, reach);
    expect(rested).toMatchObject({ atMs: 3900, restMs: 0 });
    expect(advanced(rested, 10, reach)).toMatchObject({ atMs: 3920, mode: "playing" });
    expect(advanced(movedTo(head, 3900, "playing"), 10, reach).atMs).toBe(3920);
  });

  it("steps over what only the nodes were seen to do", () => {
    expect(stopsOf(RUN)).toEqual([100, 200, 450, 500, 501]);
  });
});

describe("a run at a moment", () => {
  it("has nothing of what came later", () => {
    const early = runAt(RUN, 450);
    expect(early).toMatchObject({ state: "playing", tookMs: 450, checks: [], answers: [], overlaps: [] });
    expect(early.claims.map(({ id }) => id)).toEqual(["A:1"]);
    expect(early.events).toEqual(RUN.events.slice(0, 9));
    expect(runAt(RUN, 0).state).toBe("starting");
    expect(runAt(RUN, RUN.tookMs)).toBe(RUN);
  });

  it("is asked about just before the first event that bears the label", () => {
    const questions = LAB.scenarios.flatMap((scenario) => scenario.questions);
    expect(gateOf(RUN.events, questions, () => false)?.atMs).toBeCloseTo(200, 1);
    expect(runAt(RUN, gateOf(RUN.events, questions, () => false)?.atMs ?? 0).events).toHaveLength(5);
    expect(gateOf(RUN.events, questions, () => true)).toBeNull();
    expect(gateOf(RUN.events.slice(0, 5), questions, () => false)).toBeNull();
  });
});

describe("the scene", () => {
  it("shows a request under way before its replies are known", () => {
    expect(sceneOf(RUN, 95)).toMatchObject({
      clients: [
        {
          exchange: { about: "acquire orders", hasReplies: false, votes: [{ node: "a", tone: "asked" }] },
          beliefs: [],
        },
        { exchange: null },
      ],
    });
    expect(sceneOf(RUN, 100).clients[0]?.exchange?.votes).toMatchObject([{ node: "a", tone: "yes" }]);
    expect(sceneOf(RUN, 2600).clients.map(({ exchange }) => exchange)).toEqual([null, null]);
  });

  it("shows on a node what it has granted, also before anybody has looked at it again", () => {
    const keysAt = (atMs: number) => sceneOf(RUN, atMs).nodes[0]?.keys;
    expect(keysAt(99)).toEqual([]);
    expect(keysAt(100)).toEqual([{ resource: "orders", holder: "11111111", expiry: null, isSeen: false }]);
    expect(keysAt(150)).toMatchObject([{ holder: "11111111", isSeen: true }]);
    expect(keysAt(510)).toMatchObject([{ holder: "22222222", isSeen: false }]);
    expect(keysAt(900)).toEqual([]);
  });

  it("puts what a client believes beside what the nodes have", () => {
    const beliefAt = (atMs: number) => sceneOf(RUN, atMs).clients[0]?.beliefs[0];
    expect(beliefAt(100)).toEqual({
      ...{ resource: "orders", untilMs: 6000, left: 1 },
      ...{ known: 1, heldOn: 1 },
    });
    expect(beliefAt(150)).toMatchObject({ untilMs: 6000, heldOn: 1 });
    expect(beliefAt(3050)).toMatchObject({ left: 0.5, heldOn: 0 });
  });
});

describe("an export", () => {
  const scenario = LAB.scenarios[1];
  if (scenario === undefined) throw new Error("no scenario");

  it("as JSON is the whole record", () => {
    const { name, text } = recordFile(RUN);
    expect(name).toBe("redlock-lab-crash-restart-5-masters-seed-7.json");
    expect(JSON.parse(text)).toMatchObject({ version: 1, run: RUN });
  });

  it("as SVG is well-formed, stands alone, and says what was played and what came of it", () => {
    const tricky = { ...scenario, title: 'Crash & <restart> "again"' };
    const { text } = timelineFile(RUN, tricky);
    const document = new DOMParser().parseFromString(text, "image/svg+xml");
    expect(document.querySelector("parsererror")).toBeNull();
    const written = [...document.querySelectorAll("text")].map(({ textContent }) => textContent);
    expect(written[0]).toBe('Crash & <restart> "again" (5 nodes, seed 7)');
    expect(written.join("\n")).toContain("✕ With the guard no two did: no");
    expect(written).toEqual(expect.arrayContaining(["Alice", "Bob", "node a", "two holders: Alice and Bob", "✕"]));
    expect(text).not.toMatch(/var\(|oklch|class=/);
  });

  it("as SVG breaks a long line of its heading, which would end at the edge of the picture", () => {
    const expected = "Only without the guard does anybody get a second vote from a node. ".repeat(6).trim();
    const { text } = timelineFile(RUN, { ...scenario, expected });
    const document = new DOMParser().parseFromString(text, "image/svg+xml");
    const written = [...document.querySelectorAll("text")].map(({ textContent }) => textContent);
    expect(Math.max(...written.map(({ length }) => length))).toBeLessThanOrEqual(120);
    expect(written.join(" ")).toContain(`Expected: ${expected}`);
  });

  it("as SVG has each colour that a token can have in hexadecimal", () => {
    const marks = [..."ABCDEFGH"].map((client) => <rect key={client} fill={clientColour(client)} />);
    const text = svgText({ width: 1, height: 1, summary: "", marks }, []);
    expect(text.match(/<rect fill="#[0-9a-f]{6}"/g)).toHaveLength(8);
  });
});

describe("the timeline", () => {
  /** Draws a run. @returns the numbers of the attributes of its marks, and their text */
  const marksOf = (run: LabRun, fromMs: number, untilMs: number) => {
    const { container } = render(<svg aria-hidden>{timelineOf(lanesOf(run), { fromMs, untilMs }).marks}</svg>);
    return (selector: string) =>
      [...container.querySelectorAll(selector)].map((mark) => ({
        numberOf: (name: string) => Number(mark.getAttribute(name)),
        text: mark.textContent ?? "",
      }));
  };

  it("has room for the words of each tick, also when the sandbox was open to the end", () => {
    const ticks = (axisMs: number) => marksOf(RUN, 0, axisMs)("text").filter(({ text }) => /\ds$/.test(text)).length;
    expect(Math.max(...[5000, 60_000, 120_000, 300_000, 360_000].map(ticks))).toBe(13);
  });

  it("shows the token of a pending attempt with the name and colour of its client", () => {
    const refusal = RUN.events.find((event) => event.kind === "refused");
    if (refusal === undefined) throw new Error("no refusal");
    const keys = [{ resource: refusal.resource, holder: "99999999", expiry: null }];
    const events: LabEvent[] = [
      ...RUN.events,
      { atMs: 1000, kind: "node", node: "a", state: "up", keys },
      { ...refusal, client: "B", askedMs: 990, atMs: 3000 },
    ];
    const { container } = render(
      <LabPicture run={runAt({ ...RUN, events }, 2000)} events={events} axis={{ fromMs: 0, untilMs: 4000 }} />,
    );
    expect(container.textContent).not.toMatch(/99999999|Other tokens/);
    const label = [...container.querySelectorAll("text")].at(-1);
    expect(label?.textContent).toBe("Bob");
    expect(label?.previousElementSibling?.getAttribute("fill")).toBe(clientColour("B"));
  });

  it("ends a key on a paused node when its TTL runs out", () => {
    const keys = [{ resource: "orders", holder: "99999999", expiry: { leftMs: 500, ofMs: 3000 } }];
    const paused: LabEvent = { atMs: 1000, kind: "node", node: "a", state: "paused", keys };
    expect(lanesOf({ ...RUN, events: [paused] }).nodes[0]?.keys).toMatchObject([{ fromMs: 1000, untilMs: 1500 }]);
  });

  it("names a pause beside its line, not on it", () => {
    const paused: LabEvent = { atMs: 1000, kind: "node", node: "a", state: "paused", keys: [] };
    const marks = marksOf({ ...RUN, events: [...RUN.events, paused] }, 0, 4000);
    const [word] = marks("text").filter(({ text }) => text === "paused");
    const [line] = marks("line[stroke='var(--risk)']");
    if (word === undefined || line === undefined) throw new Error("there is no pause");
    const width = word.numberOf("font-size") * word.text.length * 0.6;
    expect(word.numberOf("x") + width).toBeLessThan(line.numberOf("x1"));
  });

  it("leaves out how long the processes took to start, once the run is over", () => {
    expect(axisOf(2200, 12_100, true).fromMs).toBe(0);
    expect(axisOf(2200, 12_100, false)).toEqual({ fromMs: 2000, untilMs: 12_500 });
    const starts = marksOf(RUN, 1000, 4000)("line").map(({ numberOf }) => numberOf("x1"));
    expect(Math.min(...starts)).toBeGreaterThanOrEqual(92);
  });

  it("ends at the moment, on an axis that does not grow with every event", () => {
    const endOf = (ms: number) => axisOf(2200, ms, true).untilMs;
    expect([1, 4999, 5001, 12_000].map(endOf)).toEqual([5000, 5000, 10_000, 20_000]);
    const early = runAt(RUN, 450);
    expect(timelineOf(lanesOf(early), { fromMs: 0, untilMs: 5000 }).summary).toContain("never two holders");
    const ends = marksOf(early, 0, 5000)("rect").map(({ numberOf }) => numberOf("x") + numberOf("width"));
    expect(Math.max(...ends)).toBeCloseTo(92 + (886 * 450) / 5000, 0);
  });
});
