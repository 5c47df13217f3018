import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Paths of a certificate and its key. */
export interface Certificate {
  readonly cert: string;
  readonly key: string;
}

export interface CertificateOptions {
  /** As in the extension, `IP:127.0.0.1` for instance. */
  readonly names?: string;
  readonly isExpired?: boolean;
  /** More lines of openssl's extension file. */
  readonly extensions?: readonly string[];
  /** An intermediate CA that signs in place of the authority. */
  readonly issuer?: Certificate;
}

const NEW_KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];

/** A certificate authority of a test, made by openssl. */
export class Authority implements Certificate {
  readonly cert: string;
  readonly key: string;
  readonly #folder = mkdtempSync(join(tmpdir(), "redlock-certificates-"));

  constructor() {
    [this.cert, this.key] = [join(this.#folder, "ca.crt"), join(this.#folder, "ca.key")];
    openssl("req", "-x509", ...NEW_KEY, "-keyout", this.key, "-out", this.cert, "-subj", "/CN=Test CA", "-days", "2");
  }

  /** @param name of the files, in the folder of the authority */
  issue(
    name: string,
    {
      names = "IP:127.0.0.1,DNS:localhost",
      isExpired = false,
      extensions = [],
      issuer = this,
    }: CertificateOptions = {},
  ): Certificate {
    const path = (ending: string) => join(this.#folder, `${name}.${ending}`);
    writeFileSync(path("ext"), [`subjectAltName=${names}`, ...extensions].join("\n"));
    openssl("req", ...NEW_KEY, "-keyout", path("key"), "-out", path("csr"), "-subj", `/CN=${name}`);
    const signer = ["-CA", issuer.cert, "-CAkey", issuer.key, "-CAcreateserial", "-extfile", path("ext")];
    openssl("x509", "-req", "-in", path("csr"), "-out", path("crt"), ...signer, "-days", isExpired ? "-1" : "2");
    return { cert: path("crt"), key: path("key") };
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

/** Arguments of a redis-server that also listens with TLS. */
export function tlsArguments(
  port: number,
  { cert, key }: Certificate,
  ca: Certificate,
  clients: "yes" | "no",
): string[] {
  const files = ["--tls-cert-file", cert, "--tls-key-file", key, "--tls-ca-cert-file", ca.cert];
  return ["--tls-port", String(port), ...files, "--tls-auth-clients", clients];
}

function openssl(...args: readonly string[]): void {
  execFileSync("openssl", args, { stdio: "pipe" });
}
