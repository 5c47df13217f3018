import { type Identification, type LockDetail, TRACE_MS_MAX } from "@/lib/contract";
import { isHeld, type LockFacts } from "../../diagnose/assess/facts";
import { findHolderState } from "../../diagnose/assess/holder-state";
import { findStatedHolder, mayRenewSoon } from "../../diagnose/assess/holder-steps";

/**
 * Explains how to find the holder of a lock whose client and connection are unknown; undefined for any other lock.
 *
 * @param nodes the state of "Identify holders", the continuous trace, on each node; undefined where a CLI command
 * cannot know it
 */
export function describeUnknownHolder(
  facts: LockFacts,
  nodes: readonly (Identification | undefined)[],
): LockDetail["unknownHolder"] {
  const { holder, connection, hold, isRevoked, isManual, purpose } = facts;
  if (!isHeld(facts) || holder !== null || connection !== undefined || isRevoked || isManual || purpose === "shared")
    return undefined;
  const state = findHolderState(facts);
  const offers: ("trace" | "identify")[] = [];
  const wasTraced = facts.trace?.clients?.some(({ role }) => role === "holder") === true;
  const sentences = [
    wasTraced
      ? "The last trace saw a holder, but nothing shows that it still has the lock."
      : "No trace shows who took this lock.",
  ];
  const stopped = nodes.find((node) => node?.state === "paused" || node?.state === "refused");
  const isOff = nodes.some((node) => node?.state === "off");
  const isOn = nodes.some((node) => node?.state === "on") || (!isOff && stopped === undefined);
  if (!isOn && stopped)
    sentences.push(`Identify holders is ${stopped.state === "paused" ? "paused" : "unavailable"}: ${stopped.reason}.`);
  const name = findStatedHolder(facts);
  if (!mayRenewSoon(facts))
    sentences.push(
      `${state?.renewal === "stopped" ? "Its renewals have stopped" : "It was not seen to renew lately"}, so ${isOff ? "Identify holders helps" : "tracing helps"} only with later holds.`,
      name !== null ? `The lock names ${name}.` : "Search your application's logs for its name.",
    );
  else if (isOn) sentences.push("A renewal can name its connection.");
  else {
    const isRare = hold.renewals === 0 || (hold.unrenewed?.everyMs ?? 0) > TRACE_MS_MAX;
    sentences.push(
      `A trace can find its connection at the next renewal${isRare ? `, if that comes within ${TRACE_MS_MAX / 1000}s` : ""}.`,
    );
    offers.push("trace");
  }
  return { text: sentences.join(" "), offers: isOff ? [...offers, "identify"] : offers };
}
