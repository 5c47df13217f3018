import { withConnection } from "./database";

/** The `host:port` of the console that last ran on an existing SQLite file, which stays unchanged. Null if that is not known. */
export async function readLastConsole(path: string): Promise<string | null> {
  const run = await withConnection({ kind: "file", path }, "encoded", (database) =>
    database.selectFrom("runs").select("console").orderBy("until", "desc").limit(1).executeTakeFirst(),
  ).catch(() => undefined);
  // A run appends its start to the name, after a #.
  return /^.+:[1-9]\d*(?=#|$)/.exec(run?.console ?? "")?.[0] ?? null;
}
