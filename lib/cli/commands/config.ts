import { listSettings, readSettings, settingsLines } from "@/lib/config";
import { EXIT, type LocalCommand } from "../command";

export const config: LocalCommand = {
  summary: "Print every setting in effect and its source. Secrets are masked.",
  async runLocally({ output }) {
    const settings = readSettings();
    const { errors, warnings } = settings;
    output.answer({ settings: listSettings(settings), errors, warnings }, () =>
      output.print(settingsLines(settings).join("\n")),
    );
    for (const warning of warnings) output.note(`Warning: ${warning}`);
    for (const error of errors) output.note(`Error: ${error}`);
    return errors.length === 0 ? EXIT.done : EXIT.usage;
  },
};
