// Drives Firefox over WebDriver BiDi. Playwright needs its own patched build, or commands that Firefox ESR lacks.

import { spawn } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { WebSocket } from "undici";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { until } from "../until";

const TIMEOUT_MS = 120_000;
/** WebDriver's code for Command on macOS, and otherwise for Control. */
const MODIFIER = process.platform === "darwin" ? "\uE03D" : "\uE009";

type Send = <Result>(method: string, params: object) => Promise<Result>;

export interface FirefoxTab {
  /** Opens a page of the console, and waits until its scripts run. */
  open(url: string): Promise<void>;
  /** The text of all elements that match a CSS selector. */
  read(selector: string): Promise<string>;
  /** Clicks a button, link or label whose text starts with `text`, within the open dialog if there is one. */
  click(text: string): Promise<void>;
  fill(label: string, text: string): Promise<void>;
}

/** @returns the uncaught errors of the pages */
export async function withFirefox(work: (tab: FirefoxTab) => Promise<void>): Promise<string[]> {
  const profile = mkdtempSync(join(tmpdir(), "redlock-firefox-"));
  const args = ["--headless", "--no-remote", "--profile", profile, "--remote-debugging-port", "0", "about:blank"];
  const env = { ...process.env, HOME: profile };
  const child = spawn(requireProgram("firefox"), args, { env, stdio: ["ignore", "ignore", "pipe"] });
  const exited = once(child, "exit");
  let output = "";
  child.stderr.on("data", (text) => (output += text));
  try {
    const findUrl = (): string | undefined => /(ws:\S+)\n/.exec(output)?.[1];
    await until(() => findUrl() !== undefined || child.exitCode !== null, "Firefox to start", TIMEOUT_MS);
    if (child.exitCode !== null) throw new Error(`Firefox did not start:\n${output}`);
    const errors: string[] = [];
    await work(await openTab(await connect(`${findUrl()}/session`, errors)));
    return errors;
  } finally {
    child.kill("SIGKILL");
    await exited;
    rmSync(profile, { recursive: true, force: true, maxRetries: 5 });
  }
}

async function connect(url: string, errors: string[]): Promise<Send> {
  const socket = new WebSocket(url);
  const replies = new EventEmitter();
  socket.addEventListener("message", ({ data }) => {
    const message = JSON.parse(data);
    if (message.type !== "event") replies.emit(String(message.id), message);
    else if (message.params.type === "javascript" && message.params.level === "error") errors.push(message.params.text);
  });
  await once(socket, "open", { signal: AbortSignal.timeout(TIMEOUT_MS) });
  let id = 0;
  const send: Send = async (method, params) => {
    id += 1;
    socket.send(JSON.stringify({ id, method, params }));
    const [reply] = await once(replies, String(id), { signal: AbortSignal.timeout(TIMEOUT_MS) });
    if (reply.error || reply.result.exceptionDetails) throw new Error(`${method}: ${JSON.stringify(reply)}`);
    return reply.result;
  };
  await send("session.new", { capabilities: {} });
  await send("session.subscribe", { events: ["log.entryAdded"] });
  return send;
}

async function openTab(send: Send): Promise<FirefoxTab> {
  const { context } = await send<{ context: string }>("browsingContext.create", { type: "tab" });
  await send("browsingContext.setViewport", { context, viewport: { width: 1280, height: 900 } });
  const evaluate = async (inPage: (text: string) => unknown, text: string) => {
    const params = { expression: `(${inPage})(${JSON.stringify(text)})`, target: { context }, awaitPromise: true };
    return (await send<{ result: { value?: unknown; sharedId?: string } }>("script.evaluate", params)).result;
  };
  const perform = (type: string, actions: object[]) =>
    send("input.performActions", { context, actions: [{ type, id: type, actions }] });
  const press = (...keys: string[]) => ["keyDown", "keyUp"].flatMap((type) => keys.map((value) => ({ type, value })));
  const tab: FirefoxTab = {
    async open(url) {
      await send("browsingContext.navigate", { context, url, wait: "complete" });
      await until(async () => (await tab.read("body:has([data-connection=live])")) !== "", "the page to connect");
    },
    read: async (selector) => String((await evaluate(readText, selector)).value),
    async click(text) {
      let sharedId: string | undefined;
      await until(async () => {
        ({ sharedId } = await evaluate(findControl, text));
        return sharedId !== undefined;
      }, `the control "${text}"`);
      await perform("pointer", [
        { type: "pointerMove", x: 0, y: 0, origin: { type: "element", element: { sharedId } } },
        { type: "pointerDown", button: 0 },
        { type: "pointerUp", button: 0 },
      ]);
    },
    async fill(label, text) {
      await tab.click(label);
      await perform("key", [...press(MODIFIER, "a"), ...[...text].flatMap((key) => press(key))]);
    },
  };
  return tab;
}

/** Runs in the page. */
function readText(selector: string): string {
  return Array.from(document.querySelectorAll<HTMLElement>(selector), (each) => each.textContent).join("\n");
}

/** Runs in the page. @returns null until the control is enabled and has stopped moving */
async function findControl(text: string): Promise<Element | null> {
  const scope = document.querySelector("[role=dialog]") ?? document;
  const control = [...scope.querySelectorAll("button:enabled:not([aria-disabled=true]), a, label")].find(
    (each) => each.checkVisibility() && each.textContent.trim().startsWith(text),
  );
  if (control === undefined) return null;
  control.scrollIntoView({ block: "center" });
  const { top } = control.getBoundingClientRect();
  await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
  return control.isConnected && control.getBoundingClientRect().top === top ? control : null;
}
