import { cleanup, render, screen } from "@testing-library/react";
import { afterEach, expect, test } from "vitest";
import { LockWaiters } from "@/components/locks/detail/lock-waiters";

afterEach(cleanup);

const SEEN = { visible: true, atMost: false, order: null, note: "Note." };

test.each([
  ["the waiters in their order", { ...SEEN, count: 2, order: ["thread 7", "thread 8"] }, "thread 7thread 8"],
  ["nobody where only their number is known", { ...SEEN, count: 3 }, ""],
  ["nobody where nothing can be seen", { ...SEEN, visible: false, count: null }, ""],
])("names %s", (_, waiters, text) => {
  expect(render(<LockWaiters waiters={waiters} />).container.textContent).toBe(text);
});

test("lists the first ten of a long queue", () => {
  const order = Array.from({ length: 50 }, (_, index) => `thread ${index}`);
  render(<LockWaiters waiters={{ ...SEEN, count: 120, order }} />);
  expect(screen.getAllByRole("listitem")).toHaveLength(10);
  expect(screen.getByText("and 110 more")).toBeTruthy();
});
