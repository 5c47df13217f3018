// Why a running console gave no usable answer, in words that name the next step.

import { AppError, type ErrorBody, type ErrorCode } from "@/lib/contract";
import { EXIT } from "../../command";

/** The exit code is never `refused`, which a script would read as "the lock is free" or "another client holds it". */
export class ConsoleError extends Error {
  override readonly name = "ConsoleError";
  readonly exitCode: number;

  /** @param kind `usage` only if the request certainly had no effect */
  constructor(kind: "usage" | "unknown", message: string) {
    super(message);
    this.exitCode = EXIT[kind];
  }
}

/** The console requires another token, so the request must not be repeated. */
export class TokenError extends ConsoleError {}

export const CHECK_URL = "Use the address of the console's Overview page, with any base path.";
const CHECK_LOGIN =
  "If a proxy asks for a login, first give the console its own login (docs/access.md), and check that it answers /api/v1/me with 401 without a token. " +
  "Only then let /api/v1 through the proxy: otherwise anyone can force-expire locks.";
const NOT_CONNECTED = ["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN"];

/** For an error of `fetch`, which has the reason in its cause. */
export function explainTransportError(error: unknown, url: string): ConsoleError {
  const { name, message, cause } = error as Error;
  if (name === "AbortError") return new ConsoleError("unknown", "Interrupted.");
  if (name === "TimeoutError") return new ConsoleError("unknown", `The request to ${url} timed out.`);
  if (name === "ProxyError") return new ConsoleError("usage", `Cannot connect to ${url}. ${message}`);
  const { code = "", message: reason = message } = (cause ?? {}) as Partial<NodeJS.ErrnoException>;
  if (NOT_CONNECTED.includes(code))
    return new ConsoleError(
      "usage",
      `Cannot connect to ${url} (${code}). Check the URL and any proxy in HTTP_PROXY or HTTPS_PROXY, and that the console runs.`,
    );
  if (/CERT|UNABLE_TO_VERIFY/.test(code))
    return new ConsoleError(
      "usage",
      `The certificate of ${url} is not trusted: ${reason}. For a private CA, set NODE_EXTRA_CA_CERTS to its PEM file.`,
    );
  if (/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/.test(code))
    return new ConsoleError(
      "usage",
      `${url} does not use TLS. Check the port. With http://, the token is sent unencrypted.`,
    );
  return new ConsoleError("unknown", `The connection to ${url} failed: ${reason || code}.`);
}

/** For a response that does not come from the console's API. */
export function explainOtherResponse({ status, headers }: Response, url: string): ConsoleError {
  if (status >= 500)
    return new ConsoleError("unknown", `${url} answered with HTTP status ${status}. The console may be down.`);
  if (status === 429) {
    const seconds = /^\d{1,6}$/.exec(headers.get("retry-after") ?? "")?.[0];
    return new ConsoleError(
      "usage",
      `A proxy or gateway in front of ${url} limits the rate of requests (HTTP status 429). Try again ${seconds ? `in ${seconds}s` : "later"}, or raise its rate limit.`,
    );
  }
  if (status >= 300 && status < 400) {
    // The query of a login page can hold secrets.
    const [target] = (headers.get("location") ?? "another address").split(/[?#]/);
    return new ConsoleError(
      "usage",
      `${url} redirects to ${target}, and commands follow no redirect. ${CHECK_URL} ${CHECK_LOGIN}`,
    );
  }
  const content = headers.get("content-type")?.includes("html") ? "a web page" : "other content";
  const advice = status === 404 ? CHECK_URL : `${CHECK_URL} ${CHECK_LOGIN}`;
  return new ConsoleError(
    "usage",
    `${url} answered with ${content} (HTTP status ${status}), not with the console's API. ${advice}`,
  );
}

/** For an error of the API. It stays an `AppError` if a direct command would get the same one. */
export function explainRefusal({ error }: ErrorBody, url: string, hasToken: boolean): AppError | ConsoleError {
  const { code, message, details, requestId } = error;
  if (code === "unauthenticated") {
    const problem = hasToken ? "rejected the token" : "requires a token";
    return new TokenError("usage", `${url} ${problem}. Set REDLOCK_TOKEN to one of the console's API tokens.`);
  }
  if (code === "cross_origin" || code === "record_unavailable") return new ConsoleError("usage", message);
  const refusal = new AppError(code as ErrorCode, code === "internal" ? `${message} ${requestId}` : message, {
    details,
  });
  return AppError.is(refusal) && code !== "too_many_requests" ? refusal : new ConsoleError("unknown", message);
}
