import { renderToStaticMarkup } from "react-dom/server";
import { expect, test } from "vitest";
import { LockHeadline } from "@/components/locks/detail/lock-headline";
import { HELD_SPECS, lockDetail, lockView } from "../../support/fakes/view-fixtures";

test.each([true, false])("the stuck badge follows the lock: %s", (stuck) => {
  const lock = { ...lockDetail(lockView("held", HELD_SPECS)), stuck, takenAt: 0 };
  expect(renderToStaticMarkup(<LockHeadline lock={lock} />).includes(">stuck<")).toBe(stuck);
});
