import { existsSync } from "node:fs";
import { readSettings } from "@/lib/config";
import { messageOf } from "@/lib/contract";
import { EXIT, type LocalCommand, UsageError } from "../command";
import { plain } from "../output/text";

export const nodesMoved: LocalCommand = {
  needsDirect: "database",
  summary: "Keep the data folder's records for the nodes of the next start, at new addresses.",
  async runLocally({ output }) {
    const { Store } = await import("@/lib/database");
    const { forgetNodes, storePlaceOf } = await import("@/lib/server");
    const place = storePlaceOf(readSettings().config);
    if (place.kind !== "file") throw new UsageError("With PostgreSQL, the nodes can move without this command.");
    if (!existsSync(place.path))
      throw new UsageError(`${plain(place.path)} does not exist. Name the console's data folder with --data-dir.`);
    try {
      const store = await Store.open(place, { cluster: "main", console: "nodes-moved" });
      await forgetNodes(store).finally(() => store.close());
    } catch (error) {
      output.note(plain(messageOf(error)));
      return EXIT.refused;
    }
    output.note(`Start the console with the new addresses. It keeps all records in ${plain(place.path)}.`);
    return EXIT.done;
  },
};
