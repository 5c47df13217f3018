import { afterAll, beforeAll, expect, test } from "vitest";
import { Redlock } from "@/lib/engine/redis";
import { apiConsole } from "../../support/console/api-console";
import { lockOnce } from "../../support/engine/default-guard";
import { startWebhookReceiver, type WebhookReceiver } from "../../support/servers/webhook-receiver";
import { until } from "../../support/until";

/** The parts of a span in the JSON form of OTLP that are checked here. */
interface Span {
  readonly name: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly attributes: readonly { readonly key: string; readonly value: { readonly stringValue?: string } }[];
}

let collector: WebhookReceiver;
beforeAll(async () => {
  collector = await startWebhookReceiver();
  process.env.OTEL_EXPORTER_OTLP_ENDPOINT = new URL(collector.url).origin;
});
afterAll(() => collector.close());
const { acquire, act, server } = apiConsole(3);

function spans(): readonly Span[] {
  const requests = collector.received as unknown as readonly {
    readonly resourceSpans: readonly { readonly scopeSpans: readonly { readonly spans: readonly Span[] }[] }[];
  }[];
  return requests.flatMap(({ resourceSpans }) =>
    resourceSpans.flatMap(({ scopeSpans }) => scopeSpans.flatMap((scope) => scope.spans)),
  );
}

const textOf = ({ attributes }: Span, name: string) =>
  attributes.find(({ key }) => key === `redlock.${name}`)?.value.stringValue;

/** The votes below the first span of this name that has so many, in the order of the nodes. */
function votesOf(name: string, count = 3): readonly string[] | undefined {
  const all = spans()
    .filter((span) => span.name === name)
    .map(({ spanId }) => spans().filter(({ parentSpanId }) => parentSpanId === spanId));
  const votes = all.find(({ length }) => length === count);
  return votes?.map((vote) => `${textOf(vote, "node")} ${textOf(vote, "vote")}`).sort();
}

test("each operation of the engine is a span, with the vote of each node below it", async () => {
  // The first acquire on new servers sits out their grace period, and so has the votes of two attempts.
  await using first = new AsyncDisposableStack();
  await lockOnce(first.adopt(new Redlock(["a", "b", "c"].map((name) => server(name).url)), (own) => own.quit()));
  const { lock } = await acquire("orders:42", { ttlMs: 30_000 });
  const key = { token: lock?.token };
  await act("orders:42", "extend", { ...key, ttlMs: 30_000 });
  await act("orders:42", "release", key);
  const names = ["redlock.acquire", "redlock.extend", "redlock.release"];
  await until(() => names.every((name) => votesOf(name) !== undefined), "the spans");
  expect(names.map((name) => votesOf(name))).toEqual([
    ["a granted", "b granted", "c granted"],
    ["a extended", "b extended", "c extended"],
    ["a released", "b released", "c released"],
  ]);
  expect(spans().flatMap((span) => textOf(span, "outcome") ?? [])).toEqual(["acquired", "extended", "released"]);
  expect(JSON.stringify(collector.received)).not.toContain(String(lock?.token));
});

test("an extension that the console makes by itself is a span, too, also while a node hangs", async () => {
  const extensions = () => spans().filter(({ name }) => name === "redlock.extend").length;
  const before = extensions();
  await acquire("orders:43", { ttlMs: 3000, keepAlive: true });
  server("c").pause();
  await until(() => extensions() > before, "the extension");
  await until(() => spans().some((span) => textOf(span, "vote") === "timeout"), "the missing vote");
  server("c").resume();
  expect(votesOf("redlock.extend")).toHaveLength(3);
});
