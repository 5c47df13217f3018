import type { ReactNode } from "react";
import type { CertificatePin, ServerCertificate } from "@/lib/contract";
import { Button } from "../ui/button";
import { CopyButton } from "../ui/copy-button";

const COMMAND = "openssl x509 -noout -fingerprint -sha256 -in FILE";

type Props = {
  readonly certificates: readonly ServerCertificate[];
  /** Pinned in this form, and not saved yet. */
  readonly pins: readonly CertificatePin[];
  readonly hasSavedSecret: boolean;
  readonly disabledReason: string | null;
  readonly onPin: (pins: CertificatePin[]) => void;
};

export function PinCertificates({ certificates, pins, hasSavedSecret, disabledReason, onPin }: Props): ReactNode {
  if (certificates.length === 0)
    return (
      pins.length > 0 && (
        <p className="wrap-anywhere mt-2 text-mute">
          Certificate pinned for {pins.map(formatAddress).join(", ")}.
          {hasSavedSecret && " A new pin needs the password and any client key again."}
        </p>
      )
    );
  const groups = [...Map.groupBy(certificates, ({ fingerprint }) => fingerprint).values()];
  const pinAll = (): void => {
    const latest = new Map([...pins, ...certificates].map((pin) => [formatAddress(pin), pin]));
    onPin([...latest.values()].map(({ host, port, fingerprint }) => ({ host, port, fingerprint })));
  };
  return (
    <section className="mt-2 grid grid-cols-1 gap-2 rounded-lg border border-line px-3 py-2.5">
      <h3 className="font-semibold">Compare before you pin</h3>
      {groups.map((group) => (
        <Certificate key={group[0].fingerprint} certificate={group[0]} addresses={group.map(formatAddress)} />
      ))}
      {certificates.some(({ replacesPin }) => replacesPin) && (
        <p className="rounded-lg bg-risk-soft px-3 py-2">
          This replaces a pinned certificate. Unless it was renewed, someone may be intercepting the connection.
        </p>
      )}
      <p>
        Run this on {certificates.length === 1 ? "the" : "each"} server, with its <code>tls-cert-file</code> as FILE, or
        ask its administrator. Pin only if the whole fingerprint matches: anyone can copy a subject and issuer.
      </p>
      <div className="flex items-start gap-2 rounded-lg bg-track px-3 py-2 text-[13px]">
        <code className="wrap-anywhere min-w-0 flex-1">{COMMAND}</code>
        <CopyButton text={COMMAND} what="command" />
      </div>
      <p className="text-[13px] text-mute">
        This test sent no password to {certificates.length === 1 ? "this server" : "these servers"}. It is sent once you
        pin. If certificates get renewed, or differ within a Redis Cluster, paste their CA instead.
      </p>
      <Button className="justify-self-start" disabledReason={disabledReason} onClick={pinAll}>
        {groups.length === 1 ? "Pin certificate" : `Pin ${groups.length} certificates`}
      </Button>
    </section>
  );
}

type CertificateProps = { readonly certificate: ServerCertificate; readonly addresses: readonly string[] };

function Certificate({ certificate: { subject, issuer, fingerprint }, addresses }: CertificateProps): ReactNode {
  const facts = { Server: addresses.join(", "), "SHA-256 fingerprint": fingerprint, Subject: subject, Issuer: issuer };
  return (
    <dl className="grid gap-1 border-line border-b pb-2 text-[13px]">
      {Object.entries(facts).map(([label, text]) => (
        <div key={label} className="grid sm:grid-cols-[9rem_1fr]">
          <dt className="text-mute">{label}</dt>
          <dd className="wrap-anywhere min-w-0 overflow-hidden font-mono">{text || "none"}</dd>
        </div>
      ))}
    </dl>
  );
}

function formatAddress({ host, port }: CertificatePin): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
