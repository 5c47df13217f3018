import { type ReactNode, useEffect, useRef } from "react";
import type { Connection } from "@/lib/contract";
import { type ConnectionForm, useConnections } from "@/lib/web";
import { Choice } from "../ui/choice";
import { Field, inputLook, TextField } from "../ui/field";
import { IDENTIFY_NOTICE } from "./identify-holders";

type Props = {
  readonly form: ConnectionForm;
  /** The connection that is being edited. */
  readonly saved: Connection | undefined;
  readonly nameError: string | null;
  readonly isLoginRefused: boolean;
  readonly onChange: (change: Partial<ConnectionForm>) => void;
};

/** Browsers may send spell-checked text to a service. */
const VERBATIM = { spellCheck: false, autoCapitalize: "none", autoComplete: "off" } as const;
const KEPT = "Saved. Enter it again if you change an address, a pin or the CA.";

function describeRefusedLogin({ nodes, password }: Props["form"]): string {
  return password && /:\/\/[^\s/@]*:[^\s@]+@/.test(nodes)
    ? "Wrong username or password. The password in the URL was used, not this one."
    : "Wrong or missing username or password.";
}

export function ConnectionFields({ form, saved, nameError, isLoginRefused, onChange }: Props): ReactNode {
  const isOnByDefault = useConnections().data?.identifiesHoldersByDefault === true;
  const identifiesHolders = form.identifyHolders ?? isOnByDefault;
  const password = useRef<HTMLInputElement>(null);
  useEffect(() => {
    if (!isLoginRefused) return;
    password.current?.focus({ preventScroll: true });
    password.current?.scrollIntoView({ block: "center" });
  }, [isLoginRefused]);
  const more = useRef<HTMLDetailsElement>(null);
  const needsMore = saved !== undefined || nameError !== null || identifiesHolders;
  useEffect(() => {
    if (needsMore) more.current?.setAttribute("open", "");
  }, [needsMore]);
  const bind = (name: "id" | "username" | "password" | "keyPatterns") => ({
    ...VERBATIM,
    value: form[name] ?? "",
    onChange: (text: string) => onChange({ [name]: text }),
  });
  const area = (name: "nodes" | "tlsCa" | "tlsCert" | "tlsKey", label: string, placeholder: string, hint?: string) => (
    <Field label={label} hint={hint}>
      {(control) => (
        <textarea
          {...control}
          {...VERBATIM}
          {...(name === "nodes" && { required: true, "data-initial-focus": true })}
          rows={name === "nodes" ? Math.min(5, form.nodes.split("\n").length + 1) : 2}
          value={form[name] ?? ""}
          placeholder={placeholder}
          onChange={({ target }) => onChange({ [name]: target.value })}
          className={inputLook("font-mono text-[13px]")}
        />
      )}
    </Field>
  );
  return (
    <div className="grid grid-cols-1 gap-3">
      {area(
        "nodes",
        "Addresses",
        "rediss://cache.example.com:6380",
        "A URL, host:port, redis-cli line or connection string for each independent master, or REDIS_* lines.",
      )}
      <TextField
        {...bind("password")}
        // An empty string would remove the saved password.
        onChange={(text) => onChange({ password: text || undefined })}
        ref={password}
        label="Password"
        error={isLoginRefused ? describeRefusedLogin(form) : null}
        type="password"
        autoComplete="new-password"
        hint={saved?.hasPassword ? KEPT : "For addresses that have none."}
      />
      {saved?.hasPassword && (
        <Choice
          label="Remove saved password"
          hint="For servers that no longer need one."
          isChosen={form.password === ""}
          onChange={(isRemoved) => onChange({ password: isRemoved ? "" : undefined })}
        />
      )}
      <details ref={more}>
        <summary className="cursor-pointer font-semibold">
          More options <span className="font-normal text-mute">· username, read-only, TLS…</span>
        </summary>
        <div className="mt-3 grid gap-3">
          <TextField {...bind("username")} label="Username" />
          <div className="grid gap-3 sm:grid-cols-2">
            <TextField {...bind("id")} label="Name" required readOnly={saved !== undefined} error={nameError} />
            <TextField
              {...bind("keyPatterns")}
              label="Key patterns"
              placeholder="lock:*"
              hint="Optional. Only matching keys are read, and they count as locks."
            />
          </div>
          <Choice
            label="Read-only"
            hint="The console changes nothing on these servers."
            isChosen={form.readOnly === true}
            onChange={(readOnly) => onChange({ readOnly })}
          />
          <Choice
            label="Identify holders"
            hint={identifiesHolders ? IDENTIFY_NOTICE : "Shows which connection holds each lock, and who waits."}
            isChosen={identifiesHolders}
            onChange={(identifyHolders) => onChange({ identifyHolders })}
          />
          <Choice
            label="Show values"
            hint={`Every admin of this console can read the value of any key that matches the key patterns, including sessions and secrets. The audit log records who asked.${
              saved?.hasPassword || saved?.tlsCert
                ? " To turn it on or extend it to other keys, enter the password or client key again."
                : ""
            }`}
            isChosen={form.showValues === true}
            onChange={(showValues) => onChange({ showValues })}
          />
          {area(
            "tlsCa",
            "CA certificate",
            "-----BEGIN CERTIFICATE-----",
            "Only for a private CA or a self-signed certificate. TLS addresses start with rediss://.",
          )}
          {area("tlsCert", "Client certificate", "Optional")}
          {area("tlsKey", "Client key", "Optional", saved?.tlsCert ? KEPT : undefined)}
        </div>
      </details>
    </div>
  );
}
