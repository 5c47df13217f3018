/** The errors of a server that cannot run any command for the moment. */
const TEMPORARY = /^(?:LOADING|BUSY|MASTERDOWN|CLUSTERDOWN|TRYAGAIN|OOM)\b/;

/** Whether a server or a proxy does not allow a command. A timeout or a lost connection says nothing about that. */
export function isRefusal(reply: { readonly kind: string; readonly reason?: string } | null | undefined): boolean {
  return reply?.kind === "error" && !TEMPORARY.test(reply.reason ?? "");
}
