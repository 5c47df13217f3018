"use client";

import { useSearchParams } from "next/navigation";
import type { LoginProblem } from "@/lib/contract";
import { openAfterLogin } from "@/lib/web";
import { LoginWays } from "./login-ways";

/** What went wrong with single sign-on, and what to do about it. */
const PROBLEMS: Readonly<Record<LoginProblem, string>> = {
  unreachable: "The identity provider is not responding. Try again in a minute.",
  certificate:
    "This console does not trust the identity provider's certificate. Ask an administrator to check the console log, and for a private CA to set NODE_EXTRA_CA_CERTS.",
  clock:
    "Clock skew between this console and the identity provider is too large. Ask an administrator to synchronize the clocks.",
  client_refused:
    "The identity provider rejected this console. Ask an administrator to check REDLOCK_OIDC_CLIENT_ID and REDLOCK_OIDC_CLIENT_SECRET.",
  cancelled: "The login was canceled, or the identity provider denied access. Try again.",
  expired: "The login link expired or was already used. Log in again.",
  no_role:
    "None of your groups has access to this console, nor does your email address. Ask an administrator to check REDLOCK_OIDC_ROLES and the console log.",
  group_overage:
    "You are in too many groups for the identity provider to send them, so your role is unknown. Ask an administrator to send only the groups assigned to this application, or to use app roles.",
  failed: "Single sign-on failed. Try again, or check the console log.",
};

/** Logs in, and opens the page that was requested. */
export function LoginSection() {
  const query = useSearchParams();
  const next = query.get("next") ?? "/";
  const problem = query.get("problem");
  return (
    <div className="mx-auto mt-[12dvh] grid w-full max-w-sm gap-4 rounded-xl border border-line bg-panel p-6">
      <h1 className="font-semibold text-[20px]">Redlock Console</h1>
      {problem !== null && Object.hasOwn(PROBLEMS, problem) && (
        <p role="alert" className="text-bad">
          {PROBLEMS[problem as LoginProblem]}
        </p>
      )}
      <LoginWays
        next={next}
        isOther={problem === "no_role" || problem === "group_overage"}
        onLoggedIn={() => openAfterLogin(next)}
      />
    </div>
  );
}
