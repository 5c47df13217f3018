import { screen } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, expect, it, vi } from "vitest";
import { Button } from "@/components/ui/button";
import { Dialog } from "@/components/ui/dialog";
import { openOverlay } from "@/components/ui/overlay";
import { clearBrowser, show } from "../../support/browser/browser-rig";

afterEach(clearBrowser);

it("a disabled button shows its reason to the keyboard and on a tap, and does nothing", async () => {
  const onClick = vi.fn();
  show(
    <Button disabledReason="this console is read-only" onClick={onClick}>
      Stop
    </Button>,
  );
  await userEvent.tab();
  expect(screen.getByRole("tooltip").textContent).toBe("This console is read-only");
  await userEvent.keyboard("{Escape}");
  expect(screen.queryByRole("tooltip")).toBeNull();
  await userEvent.pointer({ keys: "[TouchA]", target: screen.getByRole("button") });
  expect(screen.getByRole("tooltip").textContent).toBe("This console is read-only");
  expect(onClick).not.toHaveBeenCalled();
});

it("a dialog that replaced another returns the focus to the button that opened the first", async () => {
  const second = (
    <Dialog title="Second" description="">
      Done
    </Dialog>
  );
  const first = (
    <Dialog title="First" description="">
      <Button onClick={() => openOverlay(second)}>Next</Button>
    </Dialog>
  );
  show(<Button onClick={() => openOverlay(first)}>Open</Button>);
  await userEvent.click(screen.getByText("Open"));
  await userEvent.click(await screen.findByText("Next"));
  await screen.findByRole("dialog", { name: "Second" });
  await userEvent.keyboard("{Escape}");
  await expect.poll(() => document.activeElement === screen.getByText("Open")).toBe(true);
});
