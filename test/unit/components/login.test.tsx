import { screen, waitFor } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, expect, it, vi } from "vitest";
import { LoginWays } from "@/components/login/login-ways";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";

afterEach(clearBrowser);

it("takes a token, says when it is wrong, and goes on when it is right", async () => {
  const refusal = { code: "unauthenticated", message: "This is none of the tokens.", requestId: "r" };
  const seen = stubApi({
    "GET /session": () => [{ password: true, singleSignOn: false, token: true }],
    "POST /session": ({ body }) => (body.token === "right" ? [{}] : [refusal, 401]),
  });
  const onLoggedIn = vi.fn();
  show(<LoginWays next="/" onLoggedIn={onLoggedIn} />);
  await userEvent.click(await screen.findByRole("button", { name: "Use a token" }));
  await userEvent.type(screen.getByLabelText("Token"), "wrong{Enter}");
  expect((await screen.findByRole("alert")).textContent).toBe("This is none of the tokens.");
  expect(onLoggedIn).not.toHaveBeenCalled();
  await userEvent.clear(screen.getByLabelText("Token"));
  // As copied from a file.
  await userEvent.type(screen.getByLabelText("Token"), "right {Enter}");
  await waitFor(() => expect(onLoggedIn).toHaveBeenCalledOnce());
  expect(seen.filter(({ method }) => method === "POST").map(({ body }) => body)).toEqual([
    { token: "wrong" },
    { token: "right" },
  ]);
});

it("asks for the token at once where the settings have only tokens", async () => {
  stubApi({ "GET /session": () => [{ password: false, singleSignOn: false, token: true }] });
  show(<LoginWays next="/" onLoggedIn={() => undefined} />);
  expect(await screen.findByLabelText("Token")).toBeTruthy();
  expect(screen.queryByLabelText("Password")).toBeNull();
});

it("the login page starts in the field Name", async () => {
  stubApi({});
  show(<LoginWays next="/" onLoggedIn={() => undefined} />);
  expect(document.activeElement).toBe(await screen.findByLabelText("Name"));
});
