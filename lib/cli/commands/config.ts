import {
  type Config,
  describeConnection,
  listIgnoredLines,
  listSettings,
  listUnknownClusters,
  ONLY_CLUSTER,
  readSavedConnections,
  readSettings,
  settingsLines,
} from "@/lib/config";
import { EXIT, type LocalCommand } from "../command";
import { plain } from "../output/text";

export const config: LocalCommand = {
  summary: "Print every setting in effect and its source. Secrets are masked.",
  async runLocally({ output }) {
    const settings = readSettings();
    const { errors } = settings;
    const warnings = [...settings.warnings, ...listIgnoredLines(), ...checkClusterIds(settings.config)];
    output.answer({ settings: listSettings(settings), errors, warnings }, () =>
      output.print(settingsLines(settings).join("\n")),
    );
    const { nodes, clusters, dataDir } = settings.config;
    for (const saved of nodes === null && clusters === null ? readSavedConnections(dataDir) : []) {
      const guard = settings.config.isGuardChosen ? [] : ["REDLOCK_GUARD=auto"];
      const own = [...describeConnection(saved).settings, ...guard].join(" ");
      output.note(
        `The settings above are those of the embedded nodes. The saved connection ${saved.id} has ${plain(own)}`,
      );
    }
    for (const warning of warnings) output.note(`Warning: ${warning}`);
    for (const error of errors) output.note(`Error: ${error}`);
    return errors.length === 0 ? EXIT.done : EXIT.usage;
  },
};

function checkClusterIds(config: Config): string[] {
  const { nodes, clusters, dataDir } = config;
  try {
    const saved = nodes === null && clusters === null ? readSavedConnections(dataDir) : [];
    return listUnknownClusters(
      config,
      [...(clusters ?? [{ id: ONLY_CLUSTER }]), ...saved].map(({ id }) => id),
    );
  } catch {
    return []; // The command reports unreadable connections after it has printed the settings.
  }
}
