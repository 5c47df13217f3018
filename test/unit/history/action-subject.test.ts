import { expect, test } from "vitest";
import { describeSubject } from "@/lib/history/past/action-subject";

test("a silence of a type is named by the type, and one of an alert by its title", () => {
  const details = { node: null, alert: "No quorum: a and b are down" };
  expect(describeSubject("no_quorum", { ...details, cause: "no_quorum" })).toBe("Type: Outage");
  expect(describeSubject("one", { ...details, cause: "one" })).toBe(details.alert);
});
