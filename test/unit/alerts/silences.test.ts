import { expect, test } from "vitest";
import { progress } from "@/lib/alerts/progress";
import { describeScope, isAlertSilenced } from "@/lib/alerts/silences";
import type { Problem, Silence, StoredAlert } from "@/lib/alerts/state";
import { encodeLockScope, matchSilencedLocks } from "@/lib/contract";

function silence(scope: Parameters<typeof encodeLockScope>[0]): Silence {
  return { id: "s", at: 0, until: 1, person: "ann", reason: null, node: null, cause: encodeLockScope(scope) };
}

const STUCK: Problem = {
  id: "stuck-1",
  cause: "stuck",
  title: "",
  text: "",
  nextStep: "",
  page: "/",
  nodes: [],
  locks: [],
  until: null,
};

test("a group notifies unless all of its locks are silenced, and still resolves", () => {
  let alerts: StoredAlert[] = [];
  const observe = (names: string[], silences: Silence[]): string[] => {
    const problems =
      names.length === 0
        ? []
        : [
            {
              ...STUCK,
              scope: describeScope(
                names.map((resource) => ({ resource })),
                matchSilencedLocks(silences),
              ),
            },
          ];
    const channels = [{ id: "chat", causes: [STUCK.cause], afterMs: 0 }];
    const next = progress(alerts, { problems, isOver: () => true }, { channels, isSilenced: () => false, now: 0 });
    alerts = next.alerts;
    return next.news.map(({ event }) => event);
  };
  const exact = [silence({ resource: "job:[12]" })];
  expect(observe(["job:[12]"], exact)).toEqual([]);
  expect(observe(["job:[12]", "job:1"], exact)).toEqual(["began"]);
  expect(observe(["job:1", "job:2"], [silence({ pattern: "job:[12]" })])).toEqual([]);
  expect(observe(["job:1", "job:2"], [])).toEqual(["began"]);
  expect(observe(["job:1", "job:2"], [])).toEqual([]);
  expect(observe(["job:[12]"], exact)).toEqual([]);
  expect(observe([], exact)).toEqual(["ended"]);
});

test("a lock silence matches nothing under the rule that earlier releases apply", () => {
  const silences = [silence({ resource: "stuck" }), silence({ pattern: "*" })];
  expect(isAlertSilenced({ ...STUCK, since: 0, goneAt: null, told: {} }, silences)).toBe(false);
});
