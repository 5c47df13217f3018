import type { Fault, RequestOf, VerbName, VoteSink } from "@/lib/engine/core";

const CANCELLED: Fault = { kind: "unreachable", reason: "canceled before it was sent" };

/** Holds a request back until its idle node has resumed. Nothing but a release is sent after its attempt has ended. */
export function sendWhenResumed(
  resuming: Promise<void>,
  {
    request,
    sink,
    nodeIndex,
  }: { readonly request: RequestOf<VerbName>; readonly sink: VoteSink<Fault>; readonly nodeIndex: number },
  send: () => void,
): void {
  const { isCancelled } = request as { isCancelled?(): boolean };
  void resuming.then(() => (isCancelled?.call(request) ? sink.vote(nodeIndex, CANCELLED, 0) : send()));
}
