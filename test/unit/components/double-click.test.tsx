import { fireEvent, screen } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { useState } from "react";
import { afterEach, expect, it } from "vitest";
import { Button } from "@/components/ui/button";
import { clearBrowser, show } from "../../support/browser/browser-rig";

afterEach(clearBrowser);

function Counter({ labels, isReplaced }: { readonly labels: readonly string[]; readonly isReplaced: boolean }) {
  const [clicks, setClicks] = useState(0);
  return (
    <Button key={isReplaced ? clicks : 0} title={`${clicks}`} onClick={() => setClicks(clicks + 1)}>
      {labels[clicks % labels.length]}
    </Button>
  );
}

it.each([
  { labels: ["Stop", "Start"], isReplaced: false, clicks: 1 },
  { labels: ["Step forward"], isReplaced: false, clicks: 2 },
])("a double click on $labels acts $clicks times", async ({ clicks, ...props }) => {
  show(<Counter {...props} />);
  await userEvent.dblClick(screen.getByRole("button"));
  expect(screen.getByRole("button").title).toBe(`${clicks}`);
  await userEvent.click(screen.getByRole("button"));
  expect(screen.getByRole("button").title).toBe(`${clicks + 1}`);
});

it("the second click of a double click does not press a button that has replaced the first", async () => {
  show(<Counter labels={["Stop"]} isReplaced />);
  for (const detail of [1, 2]) fireEvent.click(screen.getByRole("button"), { detail });
  expect(screen.getByRole("button").title).toBe("1");
});
