import { type CommandOptions, EXIT } from "./command";
import { COMMANDS, COMMON_OPTIONS } from "./commands";
import { table } from "./text";

const EXIT_CODES = [
  `Exit codes: ${EXIT.done} done, ${EXIT.refused} refused or free, ${EXIT.usage} usage or settings error, ${EXIT.unknown} unknown or incomplete.`,
  `run ends with the program's own code, ${EXIT.notStarted} when it did not get the lock, or ${EXIT.lost} when it lost it.`,
];

/** The help of one command, or of all. */
export function helpOf(name: string | null): readonly string[] {
  const command = name === null ? undefined : COMMANDS[name];
  if (name === null || command === undefined) {
    const rows = Object.entries(COMMANDS).map(([each, { takes = "", summary }]) => [`  ${each} ${takes}`, summary]);
    return [
      "redlock-console COMMAND [OPTIONS]",
      "",
      ...table(rows),
      "",
      ...optionLines(COMMON_OPTIONS),
      "",
      ...EXIT_CODES,
    ];
  }
  const lines = optionLines({ ...COMMON_OPTIONS, ...command.options });
  return [`redlock-console ${name} ${command.takes ?? ""}`, "", command.summary, "", ...lines, "", ...EXIT_CODES];
}

function optionLines(options: CommandOptions): readonly string[] {
  return table(
    Object.entries(options).map(([name, { takes, help }]) => [
      `  --${name}${takes === undefined ? "" : ` ${takes}`}`,
      help,
    ]),
  );
}
