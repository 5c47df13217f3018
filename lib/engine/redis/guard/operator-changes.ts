import { randomBytes } from "node:crypto";
import type { Fault } from "@/lib/engine/core";
import type { Connection } from "../connection/connection";
import type { TimeLimits } from "../connection/node-limits";
import { whileAnswering } from "../connection/time-limit";
import { BOOTSTRAP, DRAIN, UNDRAIN } from "../lua/scripts.generated";
import type { BootstrapAnswer, DrainAnswer } from "../master";
import { runScript, type Script } from "../scripts/script";
import { faultOf, parseGuardReply, UNEXPECTED } from "../scripts/votes";
import { performance } from "../timers";
import type { NodeGuard } from "./node-guard";

// What an operator can change about the restart guard of one node.

const RECEIPT_BYTES = 16;

interface GuardedSetup {
  /** The connection of the votes, so that the change is executed after the votes requested before it. */
  readonly connection: Connection;
  readonly guard: NodeGuard;
  readonly limits: TimeLimits;
}

/** See `Master.bootstrap`. */
export async function bootstrap(setup: GuardedSetup): Promise<BootstrapAnswer> {
  const { refusal, auto } = setup.guard;
  if (auto !== undefined && setup.guard.words().keys.length === 0) {
    return { kind: "error", reason: `it has no restart guard: ${auto.refusal ?? "cluster mode is on"}` };
  }
  const fault = refusal === null ? cannotReach(setup) : { kind: "error" as const, reason: refusal };
  if (fault !== null) return fault;
  setup.guard.forgetTtls();
  const answer = await change(setup, BOOTSTRAP, "");
  if (answer.kind === "admitted") return { kind: "done" };
  return answer.kind === "drained" ? UNEXPECTED : answer;
}

/** See `Master.drain`. The keys of the node stay, and locks can be released on it. */
export async function drain(setup: GuardedSetup): Promise<DrainAnswer> {
  const standing = setup.guard.standing();
  // Otherwise the receipt of an earlier drain would be overwritten.
  if (standing.kind !== "admitted") return { kind: "error", reason: `it is not granting locks: ${standing.reason}` };
  const fault = cannotChange(setup);
  if (fault !== null) return fault;
  const receipt = randomBytes(RECEIPT_BYTES).toString("hex");
  setup.guard.keepReceipt(receipt);
  return change(setup, DRAIN, receipt);
}

/** See `Master.undrain`. */
export async function undrain(setup: GuardedSetup): Promise<DrainAnswer> {
  return cannotChange(setup) ?? change(setup, UNDRAIN, setup.guard.takeReceipt() ?? "");
}

function cannotChange(setup: GuardedSetup): Fault | null {
  if (setup.guard.auto === undefined) return cannotReach(setup);
  return { kind: "error", reason: "it needs the restart guard in the mode full" };
}

function cannotReach({ connection, guard }: GuardedSetup): Fault | null {
  if (!guard.isFull && guard.auto === undefined) return { kind: "error", reason: "the restart guard is off" };
  return connection.isDown ? { kind: "unreachable", reason: connection.reason } : null;
}

async function change(
  { connection, guard, limits }: GuardedSetup,
  what: Script,
  receipt: string,
): Promise<DrainAnswer> {
  const input = guard.words();
  const sent = runScript(connection.send, what, { keys: input.keys, args: [receipt, 0, ...input.args] });
  const received = await whileAnswering(connection, sent, limits.actionMs);
  if (received.kind === "timeout") return received;
  const reply = guard.auto?.read(received, input, performance.now()).reply ?? received;
  if (reply.kind !== "answer") return faultOf(reply);
  const admission = parseGuardReply(reply.value);
  if (admission === null) return UNEXPECTED;
  // Now, since the next check may be late, and until then the node would seem to be as it was.
  const fault = guard.learnChange(admission);
  const { word } = admission;
  return word === "drained" || word === "admitted" ? { kind: word } : fault;
}
