import { expect, test } from "vitest";
import { FORMS } from "@/lib/alerts/forms";
import type { Message } from "@/lib/alerts/state";

const NAME = "<!channel> & <@U123> *bold* [x](http://evil.example) `code`";
const MESSAGE: Message = {
  ...{ id: "m-1", event: "began", webhook: "w", cause: "stuck", page: "/locks/a%3A1" },
  ...{ title: `Stuck lock: ${NAME}`, text: `Held by ${NAME}.`, nextStep: "Free it." },
  ...{ since: 1_800_000_000_000, at: 1_800_000_030_000, tries: 0, nextAt: 0, failure: null },
};
const FRAME = { cluster: "main", linkTo: (page: string) => `https://locks.example.com${page}` };

/** Every object in a value, the outermost first. */
function objectsIn(value: unknown): Record<string, unknown>[] {
  if (typeof value !== "object" || value === null) return [];
  return [value as Record<string, unknown>, ...Object.values(value).flatMap(objectsIn)];
}

test("JSON has everything a program needs", () => {
  expect(FORMS.json(MESSAGE, FRAME)).toEqual({
    ...{ id: "m-1", event: "began", cause: "stuck", cluster: "main" },
    ...{ title: `Stuck lock: ${NAME}`, text: `Held by ${NAME}.`, nextStep: "Free it." },
    ...{
      link: "https://locks.example.com/locks/a%3A1",
      since: "2027-01-15T08:00:00.000Z",
      at: "2027-01-15T08:00:30.000Z",
    },
  });
});

test("Slack gets names as plain text that mentions nobody", () => {
  const body = FORMS.slack(MESSAGE, FRAME);
  const link = "<https://locks.example.com/locks/a%3A1|Open in console>";
  expect(JSON.stringify(body).replaceAll(link, "")).not.toMatch(/[<>]|button/);
  const texts = (kind: string) => objectsIn(body).flatMap(({ type, text }) => (type === kind ? [text] : []));
  expect(texts("plain_text")[0]).toContain("&lt;!channel&gt; &amp; &lt;@U123&gt;");
  expect(texts("mrkdwn")).toEqual([link]);
});

test("Mattermost gets the details and the link in text, with mentions and Markdown quoted", () => {
  const message = { ...MESSAGE, title: "Stuck lock: `@all", text: "Held by @here [x](y)" };
  expect(FORMS.slack(message, FRAME)).toHaveProperty(
    "text",
    [
      "Stuck lock: `'@all` (cluster main)",
      "Held by `@here` `[x](y)`",
      "Next step: Free it.",
      "<https://locks.example.com/locks/a%3A1|Open in console>",
    ].join("\n"),
  );
});

test("Teams gets names where it reads no Markdown", () => {
  const body = FORMS.teams(MESSAGE, FRAME);
  expect(body).toMatchObject({
    type: "message",
    attachments: [{ contentType: "application/vnd.microsoft.card.adaptive", content: { type: "AdaptiveCard" } }],
  });
  const withName = objectsIn(body).filter(({ text }) => typeof text === "string" && text.includes(NAME));
  expect(withName.map(({ type }) => type)).toEqual(["TextRun", "TextRun"]);
});

test("the end needs no next step", () => {
  for (const form of [FORMS.slack, FORMS.teams]) {
    const text = JSON.stringify(form({ ...MESSAGE, event: "ended" }, FRAME));
    expect(text).toContain("Resolved: Stuck lock");
    expect(text).not.toContain("Free it.");
  }
});

test("resolved JSON drops the advice and keeps the field", () => {
  expect(FORMS.json({ ...MESSAGE, event: "ended" }, FRAME)).toHaveProperty(
    "nextStep",
    "No action is needed for this alert.",
  );
});

test("every form keeps a command as it must be pasted", () => {
  const nextStep = "(1) Find the process: `ss -tnp 'sport = :38236 and dport = :6379'`. (2) Stop it.";
  for (const form of Object.values(FORMS))
    expect(JSON.stringify(form({ ...MESSAGE, nextStep }, FRAME))).toContain(nextStep);
  expect(FORMS.slack({ ...MESSAGE, nextStep }, FRAME)).toHaveProperty("text", expect.stringContaining(nextStep));
});
