import type { ErrorCode } from "@/lib/contract";

/** Error codes of the server, and of a connection that failed. */
export type ApiErrorCode = ErrorCode | "console_unreachable" | "console_timeout" | "unreadable_answer";

const NEXT_STEPS: Readonly<Record<ApiErrorCode, string>> = {
  invalid_request: "Correct the input and try again.",
  unauthenticated: "Log in, then try again.",
  forbidden: "Ask an administrator for permission.",
  read_only: "Edit its connection, or use a console without REDLOCK_READ_ONLY.",
  cross_origin: "Open the console at its configured URL and try again.",
  not_found: "It may no longer exist. Return to the list.",
  method_not_allowed: "Reload the page: the console may have been upgraded.",
  lock_changed: "Review the lock's current state before retrying.",
  status_changed: "Review the lock's current state before retrying.",
  layout_refused: "Wait for its holder to release it, or for it to expire.",
  connection_failed: "Nothing was saved.",
  not_embedded: "Stop or start this node on its host.",
  guard_off: "No action needed: no node is quarantined.",
  locks_held: "Nothing was changed.",
  lab_busy: "Watch the current run, or take it over and stop it.",
  lab_unavailable: "Fix this error and try again.",
  trace_busy: "Try again when it finishes.",
  trace_unavailable: "If the cause persists, ask the Redis administrator.",
  too_many_requests: "Wait a few seconds, then try again.",
  internal: "Try again. If the error persists, search the console's log for the request ID.",
  not_recorded: "Do not repeat the action. Check the lock's current state, then fix the audit log error.",
  quorum_unreachable: "See the Nodes page for why nodes cannot be used, and restore them.",
  record_unavailable: "Fix this error and try again.",
  starting: "Wait a moment, then try again.",
  stopping: "Try again after the console restarts. This page reconnects automatically.",
  console_unreachable: "Check that the console is running and reachable. This page retries automatically.",
  console_timeout: "If you sent an action, it may still have completed: check its result before retrying.",
  unreadable_answer: "A proxy may have altered the response. Check it, then reload the page.",
};

/** A failed request. */
export class ApiError extends Error {
  override readonly name = "ApiError";
  readonly code: ApiErrorCode;
  /** Null if there was no response. */
  readonly requestId: string | null;
  readonly details: unknown;

  constructor(
    code: ApiErrorCode,
    message: string,
    options: { readonly requestId?: string; readonly details?: unknown; readonly cause?: unknown } = {},
  ) {
    super(message, { cause: options.cause });
    this.code = code;
    this.requestId = options.requestId ?? null;
    this.details = options.details;
  }

  /** What the reader can do now. */
  get nextStep(): string {
    return NEXT_STEPS[this.code];
  }
}

/** @returns `internal` for codes that only a newer server has */
export function knownCode(code: string): ApiErrorCode {
  return Object.hasOwn(NEXT_STEPS, code) ? (code as ApiErrorCode) : "internal";
}

/** Turns anything thrown into an ApiError. */
export function asApiError(cause: unknown): ApiError {
  if (cause instanceof ApiError) return cause;
  return new ApiError("internal", cause instanceof Error ? cause.message : "Unexpected error on this page.", {
    cause,
  });
}

/** What went wrong and the next step, as one text. */
export function describeError(cause: unknown): string {
  const { message, nextStep } = asApiError(cause);
  return `${message} ${nextStep}`;
}
