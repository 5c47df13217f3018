import { createContext, useContext } from "react";
import { type CommandWord, formatCommand } from "@/lib/contract";
import { belowProxy, clusterOfPage } from "@/lib/web";
import { CopyButton } from "./copy-button";

/** One command, without the name of the program. */
export type Command = readonly CommandWord[];

export const CliProgram = createContext("npx --no-install redlock-console");

/** The same action on the command line. It names this console, since the shell's settings may name another. */
export function CommandLine({ commands }: { readonly commands: readonly Command[] }) {
  const program = useContext(CliProgram);
  const url = `${location.origin}${belowProxy("")}`;
  const lines = commands.map((words) => formatCommand(program, [...words, ["--url", url]], clusterOfPage()));
  const [first] = lines;
  if (first === undefined) return null;
  return (
    <details className="text-[13px] text-mute">
      <summary className="cursor-pointer hover:text-ink">CLI command</summary>
      <div className="mt-1.5 flex items-start gap-2 rounded-lg bg-track px-3 py-2">
        <code className="min-w-0 flex-1 whitespace-pre-wrap wrap-anywhere text-ink">
          {first}
          {lines.length > 1 && ` … and ${(lines.length - 1).toLocaleString("en-US")} more`}
        </code>
        <CopyButton text={lines.join("\n")} what={lines.length === 1 ? "command" : "commands"} />
      </div>
      <p className="mt-1">If this console has a login, set REDLOCK_TOKEN first.</p>
    </details>
  );
}

export { lockWord } from "@/lib/contract";
