import { type EngineOptions, type LockNode, RedlockEngine } from "@/lib/engine/core";
import { isTraced } from "../env";

/** How lock engines are made: with spans for OpenTelemetry, or without. */
export interface Tracing {
  engineOf(nodes: readonly LockNode[], options: EngineOptions): RedlockEngine;
  /** Sends the last spans. */
  stop(): Promise<void>;
}

/** Without an endpoint nothing of OpenTelemetry is loaded, and the engine is the plain one. */
export async function tracingOf(): Promise<Tracing> {
  if (!isTraced()) {
    return { engineOf: (nodes, options) => new RedlockEngine(nodes, options), stop: async () => undefined };
  }
  const { startSpans, TracedEngine } = await import("./spans");
  const { tracer, stop } = startSpans();
  return { engineOf: (nodes, options) => new TracedEngine(nodes, options, tracer), stop };
}
