"use client";

import { useSearchParams } from "next/navigation";
import type { LoginProblem } from "@/lib/api/contract";
import { openAfterLogin } from "@/lib/web";
import { LoginWays } from "./login-ways";

/** What went wrong with single sign-on, and what to do about it. */
const PROBLEMS: Readonly<Record<LoginProblem, string>> = {
  unreachable: "The provider of single sign-on does not answer. Try again in a minute.",
  clock:
    "The clocks of this console and of the provider of single sign-on differ too much. Ask who runs this console to set its clock.",
  client_refused:
    "The provider of single sign-on refused this console. Ask who runs it to check REDLOCK_OIDC_CLIENT_ID and REDLOCK_OIDC_CLIENT_SECRET.",
  cancelled: "You cancelled the login, or the provider of single sign-on does not let you use this console. Try again.",
  expired: "This login took too long, or its address was opened twice. Log in again.",
  no_role:
    "Your login was right, but none of your groups may use this console. Ask who runs it to add one of them to REDLOCK_OIDC_ROLES. The console’s log names them.",
  failed: "Single sign-on did not work. Try again. If it fails again, the console’s log has the cause.",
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
      <LoginWays next={next} isOther={problem === "no_role"} onLoggedIn={() => openAfterLogin(next)} />
    </div>
  );
}
