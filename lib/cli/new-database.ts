import { describeDatabase, type StorePlace } from "@/lib/database";
import type { Output } from "./command";
import { plain } from "./text";

/** A command that finds no database often lacks the console's settings, and writes where no console reads. */
export function noteNewDatabase(place: StorePlace, output: Output): void {
  const created = place.kind === "file" ? "a new" : "new tables in";
  output.note(
    plain(
      `Created ${created} ${describeDatabase(place)}. If a console uses another one, pass its settings with --env-file.`,
    ),
  );
}
