import { expect, test } from "vitest";
import { mergeStates } from "@/lib/alerts/merge";
import { type Message, readState, type Silence } from "@/lib/alerts/state";

const EMPTY = readState(null);

function pending(event: Message["event"], at: number, changes: Partial<Message> = {}): Message {
  const content = { cause: "no_quorum", alertId: "no_quorum", title: "", text: "", nextStep: "", page: "/" } as const;
  return {
    ...content,
    id: `${event} ${at}`,
    event,
    webhook: "a",
    since: 0,
    at,
    tries: 0,
    nextAt: at,
    failure: null,
    ...changes,
  };
}

const sent = (event: Message["event"], at: number): Message => pending(event, at, { nextAt: null, tries: 1 });

test.for<[string, Message[], Message[], string[]]>([
  ["a delivered message is not sent again", [sent("began", 1)], [pending("began", 1)], []],
  [
    "two queues become one",
    [pending("began", 1), pending("ended", 4)],
    [pending("began", 2), pending("ended", 3)],
    ["began 1", "ended 3"],
  ],
  ["a late retry does not undo a resolution", [pending("began", 1)], [sent("began", 2), sent("ended", 3)], []],
  ["a pending resolution is kept", [sent("began", 1), pending("ended", 3)], [sent("began", 2)], ["ended 3"]],
  [
    "a failed message replaces nothing",
    [pending("began", 2)],
    [{ ...sent("began", 1), failure: "Timeout." }],
    ["began 2"],
  ],
  [
    "an update is no repeat of the first message",
    [pending("began", 2, { isUpdate: true, revision: 1 })],
    [sent("began", 1)],
    ["began 2"],
  ],
  [
    "the same update is sent once",
    [pending("began", 2, { isUpdate: true, revision: 1 })],
    [{ ...sent("began", 1), isUpdate: true, revision: 1 }],
    [],
  ],
  [
    "each console's summary of missed alerts is kept",
    [pending("missed", 2, { alertId: "missed" })],
    [pending("missed", 1, { alertId: "missed" })],
    ["missed 1", "missed 2"],
  ],
  ["webhooks are independent", [pending("began", 2, { webhook: "b" })], [sent("began", 1)], ["began 2"]],
])("%s, whichever console recovers first", ([, one, other, expected]) => {
  for (const [local, stored] of [
    [one, other],
    [other, one],
  ] as const) {
    const { messages } = mergeStates(EMPTY, { ...EMPTY, messages: local }, { ...EMPTY, messages: stored });
    expect(messages.filter(({ nextAt }) => nextAt !== null).map(({ id }) => id)).toEqual(expected);
  }
});

test("an ended silence stays ended, and new ones are kept", () => {
  const silence = (id: string): Silence => ({
    id,
    person: "ann",
    reason: null,
    cause: null,
    node: null,
    at: 0,
    until: 9,
  });
  const state = (...ids: string[]) => ({ ...EMPTY, mutes: ids.map(silence) });
  expect(mergeStates(state("ended"), state("ended", "ours"), state("theirs"))).toEqual(state("theirs", "ours"));
});

test("a pending resolution is kept although the clock stepped back after the alert was sent", () => {
  const base = { ...EMPTY, messages: [{ ...sent("began", 600), order: 600 }] };
  const local = { ...EMPTY, messages: [...base.messages, pending("ended", 5, { order: 601 })] };
  expect(mergeStates(base, local, base).messages.map(({ event }) => event)).toEqual(["began", "ended"]);
});
