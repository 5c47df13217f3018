// Spans of the lock engine for OpenTelemetry. Loaded only when an endpoint is set, see tracing.ts.

import { AsyncLocalStorage } from "node:async_hooks";
import {
  type Attributes,
  type Context,
  ROOT_CONTEXT,
  type Span,
  SpanKind,
  type Tracer,
  trace,
} from "@opentelemetry/api";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-http";
import { defaultResource, detectResources, envDetector, resourceFromAttributes } from "@opentelemetry/resources";
import { BatchSpanProcessor, TraceIdRatioBasedSampler, TracerProvider } from "@opentelemetry/sdk-trace";
import {
  type CallSettings,
  type Clock,
  type EngineOptions,
  type LockKey,
  type LockNode,
  type NodeId,
  RedlockEngine,
  type RequestOf,
  type Sender,
  SendingNode,
  toSender,
  type VerbName,
  type VoteOf,
  type VoteSink,
} from "@/lib/engine/core";
import { maskSessions } from "@/lib/locks";

/** Names of locks in one span, and the longest part of each. */
const NAMED_MAX = 10;
const TEXT_MAX = 200;

/** The operation in which a vote is requested. */
const operation = new AsyncLocalStorage<Span>();

/** The exporter reads the other variables of OpenTelemetry itself. `OTEL_SERVICE_NAME` takes precedence over the name here. */
export function startSpans(ratio: number): { readonly tracer: Tracer; stop(): Promise<void> } {
  const resource = defaultResource()
    .merge(resourceFromAttributes({ "service.name": "redlock-console" }))
    .merge(detectResources({ detectors: [envDetector] }));
  const spanProcessors = [new BatchSpanProcessor({ exporter: new OTLPTraceExporter() })];
  const provider = new TracerProvider({ resource, spanProcessors, sampler: new TraceIdRatioBasedSampler(ratio) });
  return { tracer: provider.getTracer("redlock-console"), stop: () => provider.shutdown() };
}

/** The engine with a span for each acquire, extension and release, and below it one for each request to a node. */
export class TracedEngine extends RedlockEngine {
  readonly #tracer: Tracer;

  constructor(nodes: readonly LockNode[], options: EngineOptions, tracer: Tracer) {
    const keptAlive = new KeptAlive(tracer);
    super(
      nodes.map((node) => new TracedNode(node, options.clock, tracer, keptAlive)),
      options,
    );
    this.#tracer = tracer;
  }

  override tryAcquire(resources: string | readonly string[], ttlMs: number, options?: CallSettings) {
    return this.#trace("redlock.acquire", [resources].flat(), () => super.tryAcquire(resources, ttlMs, options));
  }

  override tryExtend(key: LockKey, ttlMs: number) {
    return this.#trace("redlock.extend", key.resources, () => super.tryExtend(key, ttlMs));
  }

  override release(key: LockKey) {
    return this.#trace("redlock.release", key.resources, () => super.release(key));
  }

  async #trace<Outcome extends { readonly kind: string }>(
    name: string,
    resources: readonly string[],
    run: () => Promise<Outcome>,
  ): Promise<Outcome> {
    const span = this.#tracer.startSpan(name, { attributes: attributesOf(resources) }, parentContext());
    try {
      const outcome = await operation.run(span, run);
      span.setAttribute("redlock.outcome", outcome.kind);
      return outcome;
    } finally {
      span.end();
    }
  }
}

/** A lock can have a thousand names. */
function attributesOf(resources: readonly string[]): Attributes {
  const names = resources.slice(0, NAMED_MAX).map((name) => maskSessions(name).slice(0, TEXT_MAX));
  return { "redlock.resources": names, "redlock.resource_count": resources.length };
}

function parentContext(parent = operation.getStore()): Context {
  return parent === undefined ? ROOT_CONTEXT : trace.setSpan(ROOT_CONTEXT, parent);
}

type AnyRequest = Pick<LockKey, "resources">;

/** Extensions of locks that are kept alive begin inside the engine. Their requests to all nodes are one object, which stands for the operation. */
class KeptAlive {
  readonly #tracer: Tracer;
  readonly #extensions = new WeakMap<AnyRequest, { readonly span: Span; unanswered: number }>();

  constructor(tracer: Tracer) {
    this.#tracer = tracer;
  }

  /** To be called for each node; after as many calls of `answered` the span ends. */
  requested(request: AnyRequest): Span {
    const attributes = attributesOf(request.resources);
    const extension = this.#extensions.getOrInsertComputed(request, () => ({
      span: this.#tracer.startSpan("redlock.extend", { attributes }, ROOT_CONTEXT),
      unanswered: 0,
    }));
    extension.unanswered += 1;
    return extension.span;
  }

  answered(request: AnyRequest): void {
    const extension = this.#extensions.get(request);
    if (extension === undefined) return;
    extension.unanswered -= 1;
    if (extension.unanswered === 0) extension.span.end();
  }
}

/** The same node, with a span for each acquire, extension and release. */
class TracedNode extends SendingNode {
  readonly id: NodeId;
  readonly handOver: LockNode["handOver"];
  readonly limits: LockNode["limits"];
  readonly autoGuard: LockNode["autoGuard"];
  /** Where the console's own client is announced. */
  readonly presences: unknown;
  readonly #clock: Clock;
  readonly #sender: Sender;
  readonly #tracer: Tracer;
  readonly #keptAlive: KeptAlive;

  constructor(node: LockNode & { readonly presences?: unknown }, clock: Clock, tracer: Tracer, keptAlive: KeptAlive) {
    super();
    this.id = node.id;
    this.handOver = node.handOver;
    this.limits = node.limits;
    this.autoGuard = node.autoGuard;
    this.presences = node.presences;
    this.#clock = clock;
    this.#sender = toSender(node, clock);
    this.#tracer = tracer;
    this.#keptAlive = keptAlive;
  }

  send<Name extends VerbName>(
    verb: Name,
    request: RequestOf<Name>,
    sink: VoteSink<VoteOf<Name>>,
    nodeIndex: number,
  ): void {
    const isTraced = verb === "acquire" || verb === "extend" || verb === "release";
    this.#sender.send(verb, request, isTraced ? this.#trace(verb, request as AnyRequest, sink) : sink, nodeIndex);
  }

  #trace<Vote extends { readonly kind: string }>(
    verb: VerbName,
    request: AnyRequest,
    sink: VoteSink<Vote>,
  ): VoteSink<Vote> {
    const own =
      operation.getStore() === undefined && verb === "extend" ? this.#keptAlive.requested(request) : undefined;
    const attributes = { "redlock.node": this.id, "redlock.request": verb };
    const span = this.#tracer.startSpan("redlock.vote", { kind: SpanKind.CLIENT, attributes }, parentContext(own));
    const end = (vote: string): void => {
      cancel();
      if (!span.isRecording()) return;
      span.setAttribute("redlock.vote", vote);
      span.end();
      if (own !== undefined) this.#keptAlive.answered(request);
    };
    // A node that hangs would keep its span from being sent.
    const cancel = this.#clock.schedule(this.limits?.voteMs ?? 0, () => end("timeout"));
    return {
      vote(nodeIndex, vote, tookMs) {
        end(vote.kind);
        sink.vote(nodeIndex, vote, tookMs);
      },
    };
  }
}
