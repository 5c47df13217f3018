import type { Argument } from "./command";

/** The result of one command. */
export type Reply =
  | { readonly kind: "answer"; readonly value: unknown }
  /** The error message of the server. */
  | { readonly kind: "error"; readonly reason: string }
  /** There was no connection. The command is not executed. */
  | { readonly kind: "not_sent"; readonly reason: string }
  /** The connection closed before the reply. The command may have been executed, or may be executed when a hung server continues. */
  | { readonly kind: "lost"; readonly reason: string };

/** Sends one command; never rejects. */
export type Send = (command: string, ...args: readonly Argument[]) => Promise<Reply>;
