import { readableKey } from "../names/readable-key";
import { codedIdOf } from "../names/resource-id";

/** A word, or an option with a value that a user typed. */
export type CommandWord = string | readonly [option: string, value: string];

/** Quotes a text as one word of a POSIX shell. A leading `=` is special in zsh. */
function quote(word: string): string {
  return /^(?!=)[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

function formatWord(word: CommandWord): string {
  if (typeof word === "string") return quote(word);
  // A terminal acts on pasted control characters, even between quotes.
  const value = word[1].replace(/\p{Cc}/gu, " ");
  return `${word[0]}${value.startsWith("-") ? "=" : " "}${quote(value)}`;
}

/** A command of the CLI, ready to paste into a shell. */
export function formatCommand(program: string, words: readonly CommandWord[], cluster: string | null): string {
  return [program, ...[...words, ...(cluster === null ? [] : ["--cluster", cluster])].map(formatWord)].join(" ");
}

/** A lock as a word of a command: its name, or its id where the name could be read as an option or an id, or cannot be typed as shown. */
export function lockWord(resource: string): string {
  return /^[~-]/.test(resource) || readableKey(resource) !== resource ? codedIdOf(resource) : resource;
}

const LOGIN_PLACEHOLDER = /((?<=\/\/)USER(?=@)|(?<=:)PASSWORD(?=@)|(?<==)SENTINEL_PASSWORD)/;

/** `--nodes` for URLs with placeholders. Each becomes a variable, which the shell refuses until it is set. */
export function formatNodesFlag(urls: readonly string[]): string {
  const parts = urls.join().split(LOGIN_PLACEHOLDER);
  const words = parts.map((part, index) =>
    index % 2 === 0 ? part && quote(part) : `"\${NODE_${part}:?set it, percent-encoded}"`,
  );
  return `--nodes ${words.join("")}`;
}

/** A command that connects to the nodes itself, for a user of a console. It would refuse that console's token. */
export function formatDirectCommand(program: string, words: readonly CommandWord[], urls: readonly string[]): string {
  return `env -u REDLOCK_TOKEN ${formatCommand(program, words, null)} ${formatNodesFlag(urls)}`;
}
