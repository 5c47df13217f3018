import type { LabEvent } from "@/lib/contract";
import type { GuardOptions } from "@/lib/engine/redis";
import type { ClientCommands } from "./client-commands";

/** The argument of a client process of the lab. */
export interface ClientTask {
  readonly name: string;
  /** When the run began, on the clock that all processes share. */
  readonly startedMs: number;
  /** URLs of its own links, in node order, with labels. */
  readonly urls: readonly string[];
  /** Null for no restart guard. */
  readonly guard: GuardOptions | null;
  readonly nodeTimeoutMs: number;
}

/** A call of a function of the client process. Several can be in progress. */
export interface ClientOrder {
  readonly order: number;
  readonly command: keyof ClientCommands;
  readonly input: unknown[];
}

/** A message from a client process. */
export type ClientNews =
  /** Sent once, when it has had time to connect. */
  | { readonly kind: "ready" }
  /** It did something, or something happened to it. */
  | { readonly kind: "happened"; readonly event: LabEvent }
  | { readonly kind: "answer"; readonly order: number; readonly answer: unknown }
  | { readonly kind: "problem"; readonly order: number; readonly text: string };
