import type { ReactNode } from "react";
import { useState } from "react";
import type { Credentials } from "@/lib/contract";
import { logIn } from "@/lib/web";
import { Button } from "../ui/button";
import { TextField } from "../ui/field";
import { Problem } from "../ui/states";
import { useAct } from "../ui/use-act";

type LoginProps = { readonly takesFocus: boolean; readonly onLoggedIn: () => void };

/** @param onLoggedIn called when the session has begun */
export function LoginForm({ takesFocus, onLoggedIn }: LoginProps) {
  const [name, setName] = useState("");
  const [password, setPassword] = useState("");
  return (
    <CredentialsForm credentials={{ name, password }} button="Log in" look="primary" onLoggedIn={onLoggedIn}>
      <TextField
        label="Name"
        name="name"
        autoComplete="username"
        autoCapitalize="none"
        autoFocus={takesFocus}
        required
        value={name}
        onChange={setName}
      />
      <TextField
        label="Password"
        name="password"
        type="password"
        autoComplete="current-password"
        required
        value={password}
        onChange={setPassword}
      />
    </CredentialsForm>
  );
}

type TokenProps = {
  /** Shows the form at once. */
  readonly isOnlyWay: boolean;
  /** Called when the session has begun. */
  readonly onLoggedIn: () => void;
};

/** Logs in with a token, for wall screens: its session does not end each day. */
export function TokenForm({ isOnlyWay, onLoggedIn }: TokenProps) {
  const [isOpen, setIsOpen] = useState(isOnlyWay);
  const [token, setToken] = useState("");
  if (!isOpen) {
    return (
      <Button look="quiet" size="small" onClick={() => setIsOpen(true)}>
        Use a token
      </Button>
    );
  }
  return (
    <CredentialsForm credentials={{ token: token.trim() }} button="Log in with token" onLoggedIn={onLoggedIn}>
      <TextField
        label="Token"
        name="token"
        type="password"
        autoComplete="off"
        required
        value={token}
        onChange={setToken}
      />
    </CredentialsForm>
  );
}

type CredentialsProps = {
  readonly credentials: Credentials;
  readonly button: string;
  readonly look?: "plain" | "primary";
  /** Called when the session has begun. */
  readonly onLoggedIn: () => void;
  /** The fields. */
  readonly children: ReactNode;
};

function CredentialsForm({ credentials, button, look, onLoggedIn, children }: CredentialsProps) {
  const { isBusy, problem, act } = useAct();
  const submit = async () => {
    const refusal = await logIn(credentials);
    if (refusal === null) onLoggedIn();
    return refusal;
  };
  return (
    // Before the scripts have loaded, the browser sends the form itself. With POST nothing secret is in the URL.
    <form
      method="post"
      className="grid gap-3"
      onSubmit={(event) => {
        event.preventDefault();
        act(submit);
      }}
    >
      {children}
      <Problem text={problem} />
      <Button type="submit" look={look} disabled={isBusy}>
        {button}
      </Button>
    </form>
  );
}
