import { belowProxy, useLoginWays } from "@/lib/web";
import { LoginForm, TokenForm } from "./login-forms";

type Props = {
  /** Called after a login with a password or a token. */
  readonly onLoggedIn: () => void;
  /** The page to open after single sign-on. Without it, single sign-on opens in a new tab, and this page stays as it is. */
  readonly next?: string;
  /** Lets the provider ask who it is, although somebody is logged in there. */
  readonly isOther?: boolean;
};

/** Every way to log in to this console. */
export function LoginWays({ onLoggedIn, next, isOther = false }: Props) {
  const ways = useLoginWays();
  const address = `/login/oidc?next=${encodeURIComponent(next ?? "/")}${isOther ? "&other" : ""}`;
  return (
    <div className="grid gap-4">
      {ways?.singleSignOn === true && (
        <a
          href={belowProxy(address)}
          target={next === undefined ? "_blank" : undefined}
          rel="noreferrer"
          className="inline-flex min-h-9 items-center justify-center rounded-lg border border-accent bg-accent px-3.5 font-semibold text-accent-ink hover:brightness-110"
        >
          {isOther ? "Log in as another user" : "Log in with single sign-on"}
        </a>
      )}
      {ways?.password !== false && <LoginForm takesFocus={next !== undefined} onLoggedIn={onLoggedIn} />}
      {ways?.token === true && <TokenForm isOnlyWay={!(ways.password || ways.singleSignOn)} onLoggedIn={onLoggedIn} />}
    </div>
  );
}
