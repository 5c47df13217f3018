import { connect, Socket } from "node:net";
import { checkServerIdentity, connect as connectTls, type PeerCertificate, TLSSocket } from "node:tls";
import { AbstractConnector, type RedisOptions } from "ioredis";
import { passwordIn, secureContextOf } from "../../node-files";
import type { NodeFiles, ServerIdentity } from "../../node-url";
import { clearTimeout, setTimeout, wallNow } from "../timers";
import { serverName } from "./address";
import { CauseError } from "./cause";
import { CONNECT_TIMEOUT_MS } from "./client-options";
import { type LookupSettings, openWithLookup } from "./socket-lookup";

/** How long a server that accepted the connection has for the TLS handshake, milliseconds. Shorter than `connectTimeout`, whose error says less. */
const HANDSHAKE_MS = 1500;

/** Options of ioredis, and what can change between two connections. */
export interface FileOptions extends RedisOptions {
  readonly passwordFile?: PasswordFile | undefined;
  /** In place of host and port. */
  readonly masterOf?: MasterFinder | undefined;
  /** The URL has a `fingerprint` or a `servername`, so another service at the same address fails the handshake. */
  readonly verifiesIdentity?: boolean;
}

/** See `Sentinels`. */
interface MasterFinder {
  readonly firstReplies: Promise<unknown>;
  place(): { readonly host: string; readonly port: number };
  watch(socket: Socket): void;
}

/**
 * Opens connections for ioredis with what the files have now: certificates and passwords change while a program runs.
 *
 * @param tlsFiles certificates and key
 */
export function fileConnector(tlsFiles: NodeFiles & ServerIdentity): NonNullable<RedisOptions["Connector"]> {
  // Without a CA, the fingerprint replaces the check of the certificate chain.
  const solePin = tlsFiles.cacert === undefined ? tlsFiles.fingerprint : undefined;
  return class extends AbstractConnector {
    readonly #options: FileOptions;

    constructor(given: unknown) {
      const options = given as FileOptions;
      super(options.disconnectTimeout ?? 0);
      this.#options = options;
      const { passwordFile } = options;
      // ioredis reads this option for each connection.
      if (passwordFile !== undefined) Object.defineProperty(options, "password", { get: () => passwordFile.read() });
    }

    /** Rejects only after `disconnect`, since ioredis would not connect again. */
    override async connect(): Promise<Socket | TLSSocket> {
      this.connecting = true;
      await this.#options.masterOf?.firstReplies;
      if (!this.connecting) throw new Error("closed");
      try {
        const { passwordFile } = this.#options;
        readLocalFiles({ password_file: passwordFile?.path }, () => passwordFile?.check());
        this.stream = this.#open();
        // ioredis gets the socket only afterwards, so it cannot send anything to an unverified server.
        if (solePin !== undefined && this.stream instanceof TLSSocket) await verifyPin(this.stream, solePin);
      } catch (error) {
        this.firstError = error as Error;
        this.stream = new Socket().destroy();
      }
      return this.stream;
    }

    #open(): Socket | TLSSocket {
      const { path, tls, masterOf } = this.#options;
      if (path !== undefined) return connect({ path });
      const { host, port = 6379 } = masterOf?.place() ?? this.#options;
      const socket = openWithLookup(tlsFiles, (settings) =>
        tls === undefined ? connect({ host, port, ...settings }) : this.#openTls({ host, port }, settings),
      );
      masterOf?.watch(socket);
      return socket;
    }

    #openTls(
      { host = "localhost", port }: { readonly host?: string | undefined; readonly port: number },
      settings: LookupSettings,
    ): TLSSocket {
      const { servername = host, fingerprint } = tlsFiles;
      // Members of a cluster may announce addresses, and share the certificate of the host in the URL.
      const { tls } = this.#options;
      const urlHost = tlsFiles.servername ?? (typeof tls === "object" ? tls.servername : undefined) ?? host;
      const { cacert, cert, key } = tlsFiles;
      const secureContext = readLocalFiles({ cacert, cert, key }, () => secureContextOf(tlsFiles));
      const socket = connectTls({
        ...serverName(servername),
        host,
        port,
        ...settings,
        secureContext,
        // Otherwise `connect` verifies the server.
        rejectUnauthorized: solePin === undefined,
        checkServerIdentity: (_, certificate) =>
          fingerprint === undefined
            ? checkServerIdentity(urlHost, certificate) && checkServerIdentity(servername, certificate)
            : checkFingerprint(fingerprint, certificate),
      });
      // A socket that is closed during its handshake can emit a second error, and ioredis handles only the first.
      socket.on("error", () => {});
      socket.once("connect", () => {
        const late = Object.assign(new Error("no TLS handshake"), { code: "ERR_NO_TLS_HANDSHAKE" });
        const timer = setTimeout(() => socket.destroy(late), HANDSHAKE_MS);
        for (const event of ["secureConnect", "close"]) socket.once(event, () => clearTimeout(timer));
      });
      return socket;
    }
  };
}

/**
 * Keeps an unusable file from being reported as an outage of the server. Faults reach viewers and alerts, so they name a file by its option.
 *
 * @param paths by their option in the node's URL
 */
function readLocalFiles<Result>(paths: Readonly<Record<string, string | undefined>>, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const longestFirst = Object.entries(paths).sort(([, a = ""], [, b = ""]) => b.length - a.length);
    let text = error.message;
    for (const [option, path] of longestFirst) if (path) text = text.replaceAll(path, `its \`${option}\``);
    throw new CauseError({ code: "local_file", text });
  }
}

/** Resolves after a handshake with the pinned certificate. In any other case the socket is closed. */
function verifyPin(socket: TLSSocket, pinned: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const late = Object.assign(new Error("connect ETIMEDOUT"), { code: "ETIMEDOUT" });
    const timer = setTimeout(() => socket.destroy(late), CONNECT_TIMEOUT_MS);
    socket.once("error", reject);
    socket.once("close", () => {
      clearTimeout(timer);
      reject(new Error("closed"));
    });
    socket.once("secureConnect", () => {
      clearTimeout(timer);
      const mismatch = checkFingerprint(pinned, socket.getPeerCertificate());
      if (mismatch === undefined) resolve();
      else socket.destroy(mismatch);
    });
  });
}

function checkFingerprint(pinned: string, { fingerprint256 }: Partial<PeerCertificate>): Error | undefined {
  if (fingerprint256?.replaceAll(":", "") === pinned) return undefined;
  return new CauseError({ code: "cert_pin", text: `its certificate has the fingerprint ${fingerprint256}` });
}

/** A file with the password of a node. It is read for each connection, since passwords are changed while a program runs. */
export class PasswordFile {
  readonly path: string;
  #password: string | undefined;
  #readAt = 0;
  #error: unknown = null;

  constructor(path: string) {
    this.path = path;
  }

  /** The last password that could be read: while the file is being replaced, it may be missing for a moment. */
  read(): string | undefined {
    try {
      this.#password = passwordIn(this.path);
      this.#readAt = wallNow();
    } catch (error) {
      this.#error = error;
    }
    return this.#password;
  }

  /** @throws Error with a few words for the operator when no password could be read yet */
  check(): void {
    if (this.#password === undefined) throw this.#error;
  }

  /** For the operator, when the server has refused the password. */
  get source(): string {
    const time = new Date(this.#readAt).toISOString().slice(11, 19);
    return `password from its \`password_file\`, read at ${time} UTC`;
  }
}
