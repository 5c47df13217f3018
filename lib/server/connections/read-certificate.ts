import { once } from "node:events";
import { isIP } from "node:net";
import { connect } from "node:tls";
import { escapeInvisible, type ServerCertificate } from "@/lib/contract";
import { readNodeUrl, secureContextOf } from "@/lib/engine/node-url";
import type { ServerProbe } from "@/lib/masters";

const HANDSHAKE_MS_MAX = 3000;
const NAME_LENGTH_MAX = 300;

/**
 * Reads the certificate of a server that failed its probe. Nothing is sent after the handshake.
 *
 * @returns null if it cannot be read, or if pinning it would not help
 */
export async function readCertificateToPin(url: string, probe: ServerProbe): Promise<ServerCertificate | null> {
  const node = readNodeUrl(url);
  // With Sentinels, one fingerprint would have to match all of them and every future master.
  if (probe.kind !== "failed" || "problem" in node || !("host" in node.place)) return null;
  const replacesPin = probe.code === "cert_pin";
  // A given CA is checked in spite of a pin.
  if (!replacesPin && (probe.code !== "unknown_ca" || node.files.cacert !== undefined)) return null;
  const { host, port } = node.place;
  const { servername = host } = node;
  const socket = connect({
    host,
    port,
    ...(isIP(servername) === 0 && { servername }),
    // With TLS 1.2, a server that requires a client certificate completes no handshake without it.
    secureContext: secureContextOf(node.files),
    rejectUnauthorized: false,
  }).on("error", () => {});
  try {
    await once(socket, "secureConnect", { signal: AbortSignal.timeout(HANDSHAKE_MS_MAX) });
    const certificate = socket.getPeerX509Certificate();
    if (certificate === undefined) return null;
    return {
      host,
      port,
      fingerprint: certificate.fingerprint256,
      subject: formatName(certificate.subject),
      issuer: formatName(certificate.issuer),
      replacesPin,
    };
  } catch {
    return null; // The probe's finding still says what to do.
  } finally {
    socket.destroy();
  }
}

/** @param name one attribute per line, chosen by the unverified peer; undefined if it has none */
function formatName(name = ""): string {
  const characters = [...escapeInvisible(name.replaceAll("\n", ", "))];
  return characters.slice(0, NAME_LENGTH_MAX).join("") + (characters.length > NAME_LENGTH_MAX ? "…" : "");
}
