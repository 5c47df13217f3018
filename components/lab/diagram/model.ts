import type { Exchange } from "../scene/exchange";
import type { SceneLink } from "../scene/scene-links";

export interface Label {
  readonly text: string;
  readonly tone?: "ok" | "risk" | "bad" | "mute";
  readonly title?: string;
  /** Set in large type before the text of a note. */
  readonly figure?: string;
}

export interface DiagramNode {
  readonly id: string;
  readonly name: string;
  /** idle: running, but not voting. */
  readonly state: "up" | "idle" | "down";
  /** Not among the nodes of this lock, so it does not count toward the quorum. */
  readonly isUnused?: boolean;
  /** No client of the diagram can reach it. */
  readonly isCutOff?: boolean;
  /** Shown if the node is not up or has no key. */
  readonly status: string;
  /** `client` is null for a token of no known client. */
  readonly key: {
    readonly token: string | null;
    readonly client: string | null;
    readonly owner: string;
    readonly ttl: string;
  } | null;
  readonly notes: readonly Label[];
}

export interface DiagramClient {
  readonly id: string;
  readonly process: "up" | "paused" | "killed";
  /** What the client believes, which the nodes may contradict. */
  readonly status: Label;
  readonly notes: readonly Label[];
  /** Remaining validity, from 1 to 0. */
  readonly validityShare: number;
  readonly votes: Exchange["votes"];
  readonly links: readonly SceneLink[];
}

export interface DiagramResource {
  readonly name: string;
  readonly status: Label;
  readonly notes: readonly Label[];
  /** unsafe: mutual exclusion was violated. */
  readonly accesses: readonly { readonly client: string; readonly kind: "safe" | "unsafe" | "rejected" }[];
}

/** One moment of a lab run or of Present. */
export interface Diagram {
  /** The lock that the nodes and the client statuses refer to. */
  readonly lock: string | undefined;
  /** Null hides the tally: on a single node, or where a headline has the count. */
  readonly quorum: number | null;
  readonly nodes: readonly DiagramNode[];
  readonly clients: readonly DiagramClient[];
  readonly resources: readonly DiagramResource[];
}
