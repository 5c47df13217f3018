// Turns the errors of openid-client into a message for the user and a cause for the log.

import * as oidc from "openid-client";
import * as z from "zod";
import type { LoginProblem } from "@/lib/contract";

const CAUSE_MAX = 1000;

export interface LoginFailure {
  /** What the user is told. */
  readonly problem: LoginProblem;
  /** For the log. Text only: the library's errors carry whole responses, including tokens. */
  readonly cause: string | undefined;
}

const oauthError = z.object({ error: z.string(), error_description: z.string().optional().catch(undefined) });
/** Where the library keeps the body of an invalid response with status 200. */
const invalidResponse = z.object({ cause: z.object({ cause: z.object({ body: oauthError }) }) });

/** @param secrets removed from the cause, since a provider may quote the request */
export async function describeFailure(
  step: "Discovery" | "Authorization" | "Userinfo request",
  error: unknown,
  secrets: readonly (string | null)[] = [],
): Promise<LoginFailure> {
  const response = findResponse(error);
  const reported = await readOAuthError(error, response);
  const details = reported === undefined ? listMessages(error) : [reported.error, reported.error_description];
  const status = response === undefined ? "" : ` (HTTP ${response.status} from ${response.url})`;
  let detail = details.filter(Boolean).join(": ");
  for (const secret of secrets) if (secret) detail = detail.replaceAll(secret, "[redacted]");
  const cause = `${step} failed${status}: ${detail}`.replace(/\s+/g, " ").slice(0, CAUSE_MAX);
  if (isCertificateRefused(error))
    return { problem: "certificate", cause: `${cause}. For a private CA, set NODE_EXTRA_CA_CERTS to its PEM file.` };
  if (isUnreachable(error) || (response?.status ?? 0) >= 500) return { problem: "unreachable", cause };
  if (step === "Discovery") return { problem: "failed", cause: `${cause}. Check REDLOCK_OIDC_ISSUER.` };
  return { problem: step === "Authorization" ? classify(error, reported?.error) : "failed", cause };
}

function classify(error: unknown, code: string | undefined): LoginProblem {
  if (error instanceof oidc.AuthorizationResponseError) return code === "access_denied" ? "cancelled" : "failed";
  if (code === "invalid_grant") return "expired";
  if (code === "invalid_client" || code === "unauthorized_client") return "client_refused";
  if (error instanceof oidc.WWWAuthenticateChallengeError) return "client_refused";
  return error instanceof oidc.ClientError && error.code === "OAUTH_JWT_TIMESTAMP_CHECK_FAILED" ? "clock" : "failed";
}

function isCertificateRefused(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return /CERT|UNABLE_TO_VERIFY/.test((error as NodeJS.ErrnoException).code ?? "") || isCertificateRefused(error.cause);
}

function isUnreachable(error: unknown): boolean {
  if (error instanceof Error && error.cause instanceof Error && error.cause.name === "ProxyError") return true;
  // `fetch` throws a TypeError with a cause when there is no connection.
  if (error instanceof TypeError) return error.cause !== undefined;
  return error instanceof oidc.ClientError && error.code === "OAUTH_TIMEOUT";
}

function findResponse(error: unknown): Response | undefined {
  if (error instanceof oidc.ResponseBodyError || error instanceof oidc.WWWAuthenticateChallengeError)
    return error.response;
  const cause = error instanceof Error ? error.cause : undefined;
  // Not `instanceof`: a custom fetch may have its own Response class.
  return Object.prototype.toString.call(cause) === "[object Response]" ? (cause as Response) : undefined;
}

/** The library reads the body only of 4xx responses without a challenge. */
async function readOAuthError(
  error: unknown,
  response: Response | undefined,
): Promise<z.infer<typeof oauthError> | undefined> {
  const body: unknown = await response?.json().catch(() => undefined);
  const challenge = error instanceof oidc.WWWAuthenticateChallengeError ? error.cause[0]?.parameters : undefined;
  return [error, body, challenge, invalidResponse.safeParse(error).data?.cause.cause.body]
    .map((each) => oauthError.safeParse(each).data)
    .find(Boolean);
}

function listMessages(error: unknown): string[] {
  // A JSON syntax error quotes the response.
  if (!(error instanceof Error) || error instanceof SyntaxError) return [];
  return [error.message, ...listMessages(error instanceof AggregateError ? error.errors[0] : error.cause)];
}
