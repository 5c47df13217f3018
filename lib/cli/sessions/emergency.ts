import { resolve } from "node:path";
import { getCliProgram, readSettings } from "@/lib/config";
import type { Output } from "../command";
import { plain } from "../output/text";
import { requireDirect, type Session } from "../session";

/** Like `session.call`, with the same checks, but auditing through the data folder. */
export function createEmergencyCall(session: Session): Session["call"] {
  return async (name, sent) => {
    const { createLocalCall } = await import("@/lib/api/run-endpoint");
    const context = requireDirect(session);
    await session.check(name, []);
    return createLocalCall({ ...context, caller: { ...context.caller, isEmergency: true } }, "command")(name, sent);
  };
}

/** Says where the audit entries of an emergency action are. */
export async function noteEmergencyAudit(session: Session, output: Output): Promise<void> {
  const { AUDIT_SPOOL_FOLDER, listPendingFiles } = await import("@/lib/history");
  const folder = resolve(readSettings().config.dataDir, AUDIT_SPOOL_FOLDER);
  // Reading the audit log imports pending entries first.
  await requireDirect(session)
    .cluster.audit.list({ limit: 1 })
    .catch(() => undefined);
  if ((await listPendingFiles(folder).catch(() => [])).length === 0) return;
  output.note(
    plain(
      `Audit entries are pending in ${folder}. Keep this folder: once the database is back, any console or command that uses it imports them. ` +
        `From another machine, copy it and run, with the console's database settings: ${getCliProgram()} import-audit FOLDER`,
    ),
  );
}
