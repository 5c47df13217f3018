/** Every error code of the API with its HTTP status. */
export const ERROR_STATUS = {
  invalid_request: 400,
  unauthenticated: 401,
  forbidden: 403,
  read_only: 403,
  cross_origin: 403,
  not_found: 404,
  method_not_allowed: 405,
  lock_changed: 409,
  status_changed: 409,
  layout_refused: 409,
  not_embedded: 409,
  guard_off: 409,
  locks_held: 409,
  lab_busy: 409,
  lab_unavailable: 409,
  trace_busy: 409,
  trace_unavailable: 409,
  connection_failed: 422,
  too_many_requests: 429,
  internal: 500,
  not_recorded: 500,
  quorum_unreachable: 503,
  record_unavailable: 503,
  starting: 503,
  stopping: 503,
} as const;

export type ErrorCode = keyof typeof ERROR_STATUS;

/** The refusal of a request. `message` is safe to show, `cause` is only for the log. */
export class AppError extends Error {
  override readonly name = "AppError";
  readonly code: ErrorCode;
  readonly details: unknown;
  /** The message for the log, without a key's name. */
  readonly logMessage: string;

  constructor(
    code: ErrorCode,
    message: string,
    options: { readonly details?: unknown; readonly cause?: unknown; readonly logMessage?: string } = {},
  ) {
    super(message, { cause: options.cause });
    this.code = code;
    this.details = options.details;
    this.logMessage = options.logMessage ?? message;
  }

  /**
   * Whether `value` is an error of this kind. Not `instanceof`: a production build has a copy of this class per bundle, and an error may
   * come from another copy.
   */
  static is(value: unknown): value is AppError {
    return value instanceof Error && value.name === "AppError" && "code" in value && String(value.code) in ERROR_STATUS;
  }

  get status(): number {
    return ERROR_STATUS[this.code];
  }
}

/** One broken rule: the field, its value, and the rule. */
export interface InputProblem {
  readonly field: string;
  readonly value: unknown;
  readonly rule: string;
}

const PROBLEMS_MAX = 20;
const SHOWN_CHARACTERS_MAX = 120;
const RULE_CHARACTERS_MAX = 1000;

/** The refusal of a request's input. Its size does not depend on the input. @param part of the request: "body", "query" */
export function refusedInput(part: string, problems: readonly InputProblem[]): AppError {
  const details = problems.slice(0, PROBLEMS_MAX).map(({ field, value, rule }) => ({
    field: field.slice(0, SHOWN_CHARACTERS_MAX),
    value: shortenValue(value),
    rule: rule.slice(0, RULE_CHARACTERS_MAX),
  }));
  const [first] = details;
  const problem = first === undefined ? "Validation failed." : `${first.field}: ${first.rule}`;
  const rest = problems.length > details.length ? ` (${problems.length} problems, ${details.length} listed)` : "";
  return new AppError("invalid_request", `Invalid ${part}. ${problem}${rest}`, { details });
}

/** The refusal of one field of a request. */
export function refusedField(part: string, field: string, value: unknown, rule: string): AppError {
  return refusedInput(part, [{ field, value, rule }]);
}

function shortenValue(value: unknown): unknown {
  if (value === undefined) return null;
  if (typeof value === "string") return value.slice(0, SHOWN_CHARACTERS_MAX);
  return typeof value === "object" && value !== null ? (Array.isArray(value) ? "(a list)" : "(an object)") : value;
}
