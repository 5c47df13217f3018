import { act, cleanup, configure, render, screen, within } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { NuqsTestingAdapter } from "nuqs/adapters/testing";
import { type ComponentType, Fragment, type ReactNode } from "react";
import { toast } from "sonner";
import { SWRConfig, unload } from "swr";
import { vi } from "vitest";
import { closeOverlay, Overlay } from "@/components/ui/overlay";
import { heldLocks } from "@/lib/web";
import { valueReads } from "@/lib/web/actions/value-reads";
import { connectionStore } from "@/lib/web/stream/connection";
import { navigation } from "../fakes/next-navigation";

// The usual second is less than a busy machine may take to draw a page.
configure({ asyncUtilTimeout: 10_000 });

// In happy-dom a span is not inline, so it would add a space to an accessible name.
globalThis.document?.head.insertAdjacentHTML("beforeend", "<style>.wrap-point { display: inline }</style>");

const UNCONNECTED = connectionStore.get();

/** What a stubbed API answers to one request: `[data]`, or `[error body, status]`. */
export type Answer = readonly [body: unknown, status?: number];

/** Requests seen, newest last. */
export interface SeenRequest {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly body: Record<string, unknown>;
}

/**
 * Answers `fetch` from a table of "METHOD /path below /api/v1, without query"; anything else is a 404 in the API's envelope.
 *
 * @returns the requests seen, filled as they come
 */
export function stubApi(
  answers: Readonly<Record<string, (request: SeenRequest) => Answer | Promise<Answer>>>,
): readonly SeenRequest[] {
  const seen: SeenRequest[] = [];
  vi.stubGlobal("fetch", async (input: string, init: RequestInit = {}) => {
    const [path = "", query] = input.replace("/api/v1", "").split("?");
    const method = init.method ?? "GET";
    const request = {
      method,
      path,
      query: new URLSearchParams(query),
      body: typeof init.body === "string" ? JSON.parse(init.body) : {},
    };
    seen.push(request);
    const missing: Answer = [{ code: "not_found", message: `no ${path}`, requestId: "r-0" }, 404];
    const [body, status = 200] = (await answers[`${method} ${path}`]?.(request)) ?? missing;
    return new Response(JSON.stringify(status < 400 ? { data: body } : { error: body }), { status });
  });
  return seen;
}

interface Showing {
  /** `shared`: the cache that the event stream feeds. */
  readonly cache?: "own" | "shared";
  /** Of the page's address. */
  readonly query?: string;
  /** Goes around the page and its dialogs. */
  readonly Around?: ComponentType<{ readonly children: ReactNode }>;
}

/** Renders below what the shell gives every page, with a cache of its own: the shared one remembers for two seconds what was asked. */
export function show(children: ReactNode, { cache = "own", query = "", Around = Fragment }: Showing = {}) {
  const page = (
    <NuqsTestingAdapter hasMemory searchParams={query}>
      <Around>
        {children}
        <Overlay />
      </Around>
    </NuqsTestingAdapter>
  );
  if (cache === "shared") return render(page);
  return render(<SWRConfig value={{ provider: () => new Map(), dedupingInterval: 0 }}>{page}</SWRConfig>);
}

/** Leaves nothing for the next test: no page, no toast, no held lock, no cached answer, no request in flight, no stub. */
export function clearBrowser(): void {
  cleanup();
  closeOverlay();
  toast.dismiss();
  heldLocks.set([]);
  valueReads.reset();
  connectionStore.set(UNCONNECTED);
  globalThis.history?.replaceState(null, "", "/");
  vi.useRealTimers();
  vi.unstubAllGlobals();
  // A late retry must not reach a console that runs on this machine.
  if ("window" in globalThis) vi.stubGlobal("fetch", () => Promise.reject(new TypeError("fetch failed")));
  navigation.path = "/";
  navigation.push.mockReset();
  // Emptying the cache alone would leave the requests of the last two seconds, whose answers the next page would wait for in vain.
  unload({ revalidate: false });
}

/** Lets `skipTime` run the timeouts that are set from now on. They also run by themselves, as real ones do. */
export function allowSkippingTime(): void {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"], shouldAdvanceTime: true, advanceTimeDelta: 1 });
}

/** Runs the timeouts that are due within this time, such as a page's next poll. */
export async function skipTime(ms: number): Promise<void> {
  await act(() => vi.advanceTimersByTimeAsync(ms));
}

/** Selects an item of the range menu. */
export async function chooseRange(item: string): Promise<void> {
  await userEvent.click(await screen.findByRole("button", { name: /^Range:/ }));
  await userEvent.click(within(await screen.findByRole("menu")).getByText(item));
}
