import { describe, expect, test } from "vitest";
import { playTrace, type Stage } from "../../support/locks/scripted-trace";

const ALL = "abcde";
const token = (index: number): string => `${index}`.padStart(8, "f").concat("-5a47-4d09-9c36-7e1f0a2b4d68");
const [A, B, C] = [token(1), token(2), token(3)];

describe.each([ALL, "a"])("on the nodes %s", (nodes) => {
  const draw = (play: (stage: Stage) => void): string[][] =>
    playTrace({ nodes }, play).lanes.map(({ marks }) =>
      marks.map(({ kind, from, until }) => `${kind} ${from}-${until}`),
    );

  test("a hold loses its keys at their deletion, and the next one is a second holder", () => {
    const lanes = draw(({ client }) => {
      client(11).acquire(ALL, A);
      client(12).acquire(ALL, B);
      client(12).delete(ALL);
      client(12).acquire(ALL, C);
      client(12).release(ALL, C);
      client(11).release(ALL, A);
    });
    expect(lanes).toEqual([
      ["held 200-220", "lost_keys 220-250", "found_no_key 250-250"],
      ["second_holder 230-240", "refused 210-210", "deleted_keys 220-220"],
    ]);
  });

  test("a hold that its client releases too late loses its keys at the end of the TTL", () => {
    const lanes = draw(({ client, wait }) => {
      client(11).acquire(ALL, A, 500);
      wait(990);
      client(11).release(ALL, A);
    });
    expect(lanes).toEqual([["held 200-700", "lost_keys 700-1200", "found_no_key 1200-1200"]]);
  });

  test("a key that is left to expire is no loss", () => {
    const lanes = draw(({ client, wait }) => {
      client(11).acquire(ALL, A, 500);
      wait(990);
      client(12).acquire(ALL, B);
      client(12).release(ALL, B);
    });
    expect(lanes).toEqual([["held 200-700"], ["held 1200-1210"]]);
  });

  test("the lanes of many clients and holds are bounded", () => {
    const drawTurns = (hosts: number): string[][] =>
      draw(({ client, repeat }) =>
        repeat(300, 0, (index) => {
          client(index % hosts).acquire(ALL, token(index));
          client(index % hosts).release(ALL, token(index));
        }),
      );
    expect(drawTurns(30)).toHaveLength(20);
    expect(drawTurns(1)[0]?.length).toBeLessThanOrEqual(100);
  });
});
