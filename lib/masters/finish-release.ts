import type { Fault } from "@/lib/engine/core";
import { faultOf, type Reply, runScript, type Send, withinLimit } from "@/lib/engine/redis/node-api";
import type { Bytes, ReleaseRecipe } from "@/lib/masters/layouts";
import { RELEASE_BY_RECIPE } from "./lua/scripts.generated";
import type { WaiterAnswer } from "./master";
import type { Audience } from "./reading/waiter-reader";
import { recipeInput, toBuffer } from "./scripts";

type Step = ReleaseRecipe["steps"][number];
type Message = Extract<Step, { readonly kind: "publish" | "publish_to_each" }>;
/** Why a waiter may still be asleep; null if none is. */
type Failure = string | null;

interface Server {
  readonly send: Send;
  count(audience: Audience): Promise<WaiterAnswer>;
}

/** The most waiters of one queue that are notified. release-by-recipe.lua has the same limit. */
const WOKEN_MAX = 1000;

/**
 * Runs the steps that the script of a release could not, as plain commands: some servers keep a script from keys that it does not declare, and
 * on a cluster it reaches one hash slot. The lock is gone by then, so only a failed wake-up matters.
 *
 * @param sharded steps whose message is also due on the sharded channel of the same name
 * @returns why waiters may not have been woken
 */
export async function finishRelease(
  { missed, sharded }: { readonly missed: readonly Step[]; readonly sharded: readonly Step[] },
  server: Server,
  limitMs: number,
): Promise<Failure> {
  const failures = Promise.all([
    ...missed.map((step) => runStep(step, server)),
    ...sharded.map((step) => ("channel" in step && step.isSharded ? publish("SPUBLISH", step, server) : null)),
  ]);
  const result = await withinLimit(failures, limitMs);
  return Array.isArray(result) ? findFirst(result) : "timeout";
}

async function runStep(step: Step, server: Server): Promise<Failure> {
  const { send } = server;
  if ("channel" in step) return publish("PUBLISH", step, server);
  if (step.kind !== "signal") {
    await runScript(send, RELEASE_BY_RECIPE, recipeInput({ key: step.key, expects: [], steps: [step] }));
    return null;
  }
  // The script does nothing for a key that does not exist yet.
  const list = toBuffer(step.key);
  const [, pushed] = await Promise.all([
    send("DEL", list),
    send("LPUSH", list, toBuffer(step.item)),
    send("PEXPIRE", list, step.ttlMs),
  ]);
  return describeWakeFailure("LPUSH", pushed, { kind: "blocked_clients" }, server);
}

async function publish(command: "PUBLISH" | "SPUBLISH", step: Message, server: Server): Promise<Failure> {
  let channels: readonly Bytes[] = [step.channel];
  if (step.kind === "publish_to_each") {
    const queue = await server.send("LRANGE", toBuffer(step.queue), 0, WOKEN_MAX - 1);
    if (queue.kind !== "answer") return describeFault("LRANGE", faultOf(queue));
    channels = (queue.value as readonly Buffer[]).map((item) => `${step.channel}:${item.toString("latin1")}`);
  }
  const publishTo = async (channel: Bytes): Promise<Failure> => {
    const reply = await server.send(command, toBuffer(channel), toBuffer(step.message));
    if (command === "SPUBLISH")
      return describeWakeFailure(command, reply, { kind: "shard_subscribers", channel }, server);
    const isPattern = step.kind === "publish" && step.isPattern === true;
    return describeWakeFailure(
      command,
      reply,
      isPattern ? { kind: "patterns" } : { kind: "subscribers", channel },
      server,
    );
  };
  return findFirst(await Promise.all(channels.map(publishTo)));
}

/**
 * Describes why a wake-up command failed; null if it succeeded or nobody waits for it. Many wake-ups are sent on a
 * guess at the library, so a failure counts only if someone may be waiting.
 */
async function describeWakeFailure(
  command: string,
  reply: Reply,
  audience: Audience,
  server: Server,
): Promise<Failure> {
  if (reply.kind === "answer") return null;
  const waiting = await server.count(audience);
  const isNobody = waiting.kind === "waiters" && waiting.count === 0 && waiting.missingGrant === undefined;
  return isNobody ? null : describeFault(command, faultOf(reply));
}

/** Describes a failed command. The server's NOPERM text is left out, because it may name a waiter's token. */
function describeFault(command: string, fault: Fault): string {
  const reason = "reason" in fault ? fault.reason : fault.kind;
  return `${command}: ${reason.includes("NOPERM") ? "no permission" : reason}`;
}

function findFirst(failures: readonly Failure[]): Failure {
  return failures.find((failure) => failure !== null) ?? null;
}
