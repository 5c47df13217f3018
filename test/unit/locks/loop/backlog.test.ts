import { expect, test } from "vitest";
import { Backlog } from "@/lib/locks/loop/backlog";

function backlogOver(...names: string[]) {
  const resources = new Set(names);
  return {
    resources,
    backlog: new Backlog(
      () => resources,
      () => resources.size,
    ),
  };
}

test("changed resources come first, each once", () => {
  const { backlog } = backlogOver("a", "b");
  backlog.addAll();
  for (const resource of ["c", "c", "d", "e"]) backlog.add(resource);
  backlog.drop("e");
  expect(backlog.size).toBe(4);
  expect(backlog.take(3)).toEqual({ changed: ["c", "d"], others: ["a"] });
  expect(backlog.take(3)).toEqual({ changed: [], others: ["b"] });
  expect(backlog.size).toBe(0);
});

test("a round is finished before the next one begins", () => {
  const { backlog } = backlogOver("a", "b", "c");
  backlog.addAll();
  expect(backlog.take(2).others).toEqual(["a", "b"]);
  backlog.addAll();
  expect([4, 4, 4].flatMap((max) => backlog.take(max).others)).toEqual(["c", "a", "b", "c"]);
});

test("a round includes a resource that is added meanwhile, and skips one that is removed", () => {
  const { backlog, resources } = backlogOver("a", "b");
  backlog.addAll();
  expect(backlog.take(1).others).toEqual(["a"]);
  resources.delete("b");
  resources.add("c");
  expect(backlog.take(10).others).toEqual(["c"]);
});
