import * as z from "zod";
import type { AcquireVote, Ballot, ExtendVote, Obstacle, ReleaseVote } from "@/lib/engine/core";

/** One node's reply to an acquire. */
export const voteSchema = z
  .strictObject({
    node: z.string(),
    vote: z
      .enum(["granted", "refused", "timeout", "unreachable", "quarantined", "error"])
      .describe("The node's reply. `refused`: another key is in the way."),
    roundTripMs: z.number().nonnegative().nullable(),
    resource: z.string().optional().describe("The resource that was refused or missing; absent for other votes."),
    holder: z
      .string()
      .nullable()
      .optional()
      .describe("With `refused`: fingerprint of the value in the way; null if it is not a string."),
    remainingMs: z
      .number()
      .nonnegative()
      .nullable()
      .optional()
      .describe("Time left of the refusing key's TTL, or of the node's quarantine (ms); null for a key without a TTL."),
    reason: z.string().optional().describe("Details of a failure or refusal, if there are any."),
  })
  .meta({ title: "AcquireVote" });
export type Vote = z.infer<typeof voteSchema>;

type AnyVote = AcquireVote | ExtendVote | ReleaseVote;
type Facts = Pick<Vote, "resource" | "holder" | "remainingMs" | "reason">;

/** The votes of an acquire, an extension or a release in the form of the API. */
export function votesOf<Cast extends AnyVote>(ballots: readonly Ballot<Cast>[]) {
  return ballots.map(({ node, vote, roundTripMs }) => {
    const kind: Cast["kind"] = vote.kind;
    return { node: node as string, vote: kind, roundTripMs, ...factsOf(vote) };
  });
}

function factsOf(vote: AnyVote): Facts {
  switch (vote.kind) {
    case "refused":
      return obstacleFacts(vote);
    case "missing":
      return { resource: vote.resource };
    case "quarantined":
      return { remainingMs: Math.max(0, Math.round(vote.forMs)), reason: vote.reason };
    case "unreachable":
    case "error":
      return { reason: vote.reason };
    case "granted":
    case "extended":
    case "released":
    case "gone":
    case "timeout":
      return {};
    default:
      return vote satisfies never;
  }
}

function obstacleFacts({ resource, holder, remainingMs, foreignType }: Obstacle): Facts {
  return {
    resource,
    holder,
    remainingMs: remainingMs === null ? null : Math.max(0, Math.round(remainingMs)),
    ...(foreignType === null ? {} : { reason: `the key has type ${foreignType}, which this lock does not use` }),
  };
}
