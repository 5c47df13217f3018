import { NAMES } from "./environment-names.mjs";
import { type Settings, setSettings } from "./settings.mjs";

export type { EnvironmentConfig as Config } from "./environment.mjs";
export { readEnvironment } from "./environment.mjs";
export { nearest } from "./environment-names.mjs";
export { isLoopback } from "./loopback.mjs";
export { readSettings, requireSettings, type Settings, settingsLines } from "./settings.mjs";

export interface SettingFlag {
  readonly name: string;
  readonly variable: string;
  readonly value: string | undefined;
  readonly help: string;
}

export const FLAGS: readonly SettingFlag[] = Object.entries(NAMES).flatMap(([variable, { value, about, secret }]) => {
  const name = variable.replace("REDLOCK_", "").toLowerCase().replaceAll("_", "-");
  const file = { name: `${name}-file`, variable: `${variable}_FILE`, value: "FILE", help: `file with --${name}` };
  return [{ name, variable, value, help: about ?? "" }, ...(secret ? [file] : [])];
});

export function setFlags(values: Readonly<Record<string, string>>): void {
  setSettings(values);
}

export function setLauncherDefaults({ dataDir }: { readonly dataDir: string }): void {
  process.env.REDLOCK_DATA_DIR ??= dataDir;
}

export function listSettings({ sources }: Settings): { name: string; source: string }[] {
  return [...sources].map(([name, source]) => ({ name, source }));
}
