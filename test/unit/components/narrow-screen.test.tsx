import { render, screen } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, expect, it } from "vitest";
import { AcquireForm } from "@/components/locks/acquire/acquire-form";
import { Dialog } from "@/components/ui/dialog";
import { ReasonedForm } from "@/components/ui/reasoned-form";
import { ResourceName } from "@/components/ui/resource-name";
import { ShortName } from "@/components/ui/short-name";
import { clearBrowser } from "../../support/browser/browser-rig";

afterEach(clearBrowser);

it.each([
  ["invoices:2042", "invoices:|2042"],
  ["app::job_7/run-12", "app::|job_|7/|run-|12"],
  ["price.eur:10.25:*", "price.|eur:|10.25:*"],
])("%s wraps at separators and keeps its text", (name, wrapped) => {
  render(<ResourceName name={name} />);
  expect(screen.getByText(name).innerHTML.replaceAll('<span class="wrap-point"></span>', "|")).toBe(wrapped);
});

it.each([
  ["invoices:204220422042:pdf", ["invoices:", "204220422042:pdf"]],
  [`a:${"1".repeat(38)}`, [`a:${"1".repeat(18)}`, "1".repeat(20)]],
])("in a row, %s wraps at a separator if its parts fit", (name, lines) => {
  render(<ShortName mayWrap name={name} />);
  expect([...screen.getByTitle(name).children].map(({ textContent }) => textContent)).toEqual(lines);
});

it("a disabled submit button names the next missing field beside it", async () => {
  render(
    <Dialog title="Drain" description="">
      <ReasonedForm
        confirmation={{ expected: "yes", what: "the phrase" }}
        blocked={null}
        action={{ label: "Drain", look: "danger" }}
        commands={[]}
        onAct={() => undefined}
      />
    </Dialog>,
  );
  const button = screen.getByRole("button", { name: /^Drain/ });
  await userEvent.type(screen.getByLabelText("Reason"), "ok");
  expect(button.previousSibling?.textContent).toBe("reason required, at least 3 characters");
  await userEvent.type(screen.getByLabelText("Reason"), " to upgrade");
  expect(button.previousSibling?.textContent).toBe("type the phrase first");
  await userEvent.type(screen.getByLabelText("Type yes to confirm"), "yes");
  expect(button.parentElement?.textContent).toBe("CancelDrain");
});

it("Acquire moves to the field that is missing", async () => {
  render(
    <Dialog title="Acquire" description="">
      <AcquireForm resource="" isFixed={false} isWaiting={false} risks={[]} error={null} onSubmit={() => undefined} />
    </Dialog>,
  );
  await userEvent.click(screen.getByRole("button", { name: "Acquire" }));
  expect(document.activeElement).toBe(screen.getByLabelText("Lock names"));
});
