import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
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

/** Without the last option, LibreSSL writes the curve's parameters in place of its name, which TLS peers refuse. */
const NEW_KEY = "-nodes -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -pkeyopt ec_param_enc:named_curve".split(" ");
/** OpenSSL 3.6 refuses a negative `-days`, and only `openssl ca` takes dates in every version. */
const EXPIRED = ["-startdate", "200101000000Z", "-enddate", "200102000000Z"];
/** They tell authorities of one name apart. Only OpenSSL 3 adds them by default. A later line of the same name wins. */
const KEY_IDS = ["subjectKeyIdentifier=hash", "authorityKeyIdentifier=keyid"];

/** Replaces the machine's openssl.cnf, which differs between systems. Paths are relative to the authority's folder. */
const CONFIG = `
[req]
distinguished_name = empty
x509_extensions = authority
[empty]
[authority]
basicConstraints = critical,CA:TRUE
subjectKeyIdentifier = hash
[ca]
default_ca = signing
[signing]
database = index.txt
serial = serial.txt
new_certs_dir = .
default_md = sha256
unique_subject = no
policy = names
[names]
commonName = supplied
`;

/** A certificate authority of a test, made by openssl. */
export class Authority implements Certificate {
  readonly cert: string;
  readonly key: string;
  readonly #folder = mkdtempSync(join(tmpdir(), "redlock-certificates-"));

  constructor() {
    [this.cert, this.key] = [join(this.#folder, "ca.crt"), join(this.#folder, "ca.key")];
    writeFileSync(join(this.#folder, "openssl.cnf"), CONFIG);
    writeFileSync(join(this.#folder, "index.txt"), "");
    writeFileSync(join(this.#folder, "serial.txt"), `01${randomBytes(8).toString("hex")}\n`);
    const files = ["-keyout", this.key, "-out", this.cert];
    this.#openssl("req", "-x509", ...NEW_KEY, ...files, "-subj", "/CN=Test CA", "-days", "2");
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
    writeFileSync(path("ext"), [`subjectAltName=${names}`, ...KEY_IDS, ...extensions].join("\n"));
    this.#openssl("req", ...NEW_KEY, "-keyout", path("key"), "-out", path("csr"), "-subj", `/CN=${name}`);
    const signer = ["-cert", issuer.cert, "-keyfile", issuer.key, "-extfile", path("ext")];
    const validity = isExpired ? EXPIRED : ["-days", "2"];
    this.#openssl("ca", "-batch", "-notext", "-in", path("csr"), "-out", path("crt"), ...signer, ...validity);
    return { cert: path("crt"), key: path("key") };
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #openssl(command: "req" | "ca", ...args: readonly string[]): void {
    execFileSync("openssl", [command, "-config", "openssl.cnf", ...args], { cwd: this.#folder, stdio: "pipe" });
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
