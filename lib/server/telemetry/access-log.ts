import type { AppError, Person } from "@/lib/contract";
import { clientOf } from "../http/client";
import { formatLoggedPath } from "../http/logged-path";
import { log } from "./log";

const EVENTS = {
  login: { level: "info", message: "Login succeeded." },
  logout: { level: "info", message: "Logout." },
  login_failed: { level: "warn", message: "Login failed." },
  roles_skipped: { level: "warn", message: "Some entries of REDLOCK_OIDC_ROLES could not be checked." },
  forbidden: { level: "warn", message: "Access denied." },
} as const;

const FIELD_LENGTH_MAX = 200;
/** Failures cost a client nothing, so their lines are limited per event and address within this window. */
const WINDOW_MS = 60_000;
const LINES_MAX = 200;
const COUNTERS_MAX = 1000;

/** Never a password, token, cookie or query string. */
interface AccessFields extends Readonly<Record<string, string | number | null>> {
  /** Null when the client is not identified. */
  readonly name: string | null;
  readonly address: string;
}

/** Logs the logins, logouts and denials of one console. */
export class AccessLog {
  readonly #counts = new Map<string, number>();

  log(event: keyof typeof EVENTS, fields: AccessFields, cause?: unknown): void {
    const { level, message } = EVENTS[event];
    if (level === "warn" && this.#countLine(`${event} from ${fields.address}`) > LINES_MAX) return;
    const bounded = Object.entries(fields).map(([key, value]) => [
      key,
      typeof value === "string" ? value.slice(0, FIELD_LENGTH_MAX) : value,
    ]);
    log(level, message, { event, ...Object.fromEntries(bounded) }, cause);
  }

  /** Logs a request that is answered with 403. */
  logForbidden(request: Request, person: Person | null, error: AppError): void {
    this.log("forbidden", {
      name: person?.name ?? null,
      address: clientOf(request).address,
      method: request.method,
      path: formatLoggedPath(request),
      status: error.status,
      code: error.code,
      reason: error.logMessage,
    });
  }

  #countLine(source: string): number {
    if (this.#counts.size === 0) setTimeout(() => this.#endWindow(), WINDOW_MS).unref();
    const key = this.#counts.has(source) || this.#counts.size < COUNTERS_MAX ? source : "other addresses";
    const count = (this.#counts.get(key) ?? 0) + 1;
    this.#counts.set(key, count);
    return count;
  }

  #endWindow(): void {
    for (const [source, count] of this.#counts) {
      if (count > LINES_MAX) log("warn", "Access log lines were suppressed.", { source, count: count - LINES_MAX });
    }
    this.#counts.clear();
  }
}
