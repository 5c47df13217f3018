import { Command, type Redis } from "ioredis";

/** One word of a command. */
export type Argument = string | Buffer | number;

/** One word as a RESP bulk string, with one character per byte, so that it can be joined to others as text and used for several nodes. */
export function bulk(word: Argument): string {
  if (typeof word === "number") return bulkOfAscii(String(word));
  if (typeof word !== "string") return bulkOfAscii(word.toString("latin1"));
  return Buffer.byteLength(word) === word.length
    ? bulkOfAscii(word)
    : bulkOfAscii(Buffer.from(word).toString("latin1"));
}

function bulkOfAscii(text: string): string {
  return `$${text.length}\r\n${text}\r\n`;
}

/** Keys and arguments as RESP. */
export interface WordsText {
  readonly keyCount: number;
  readonly keys: string;
  readonly argCount: number;
  readonly args: string;
}

export const NO_TEXT: WordsText = { keyCount: 0, keys: "", argCount: 0, args: "" };

/**
 * An ioredis command with a text made in advance and a callback instead of a promise. ioredis would make the text from its words again for each node,
 * and write it in a way that costs Node several times as much. A promise per command costs more than the rest of the command.
 */
export class WireCommand extends Command {
  #text: string;

  /**
   * @param text the whole command as RESP
   * @param onReply called once, with the reply or with an error of the server or the connection
   */
  constructor(name: string, text: string, onReply: (value: unknown, error: Error | null) => void) {
    super(name, [], { replyEncoding: null });
    this.#text = text;
    this.resolve = (value) => onReply(value, null);
    this.reject = (error) => onReply(null, error);
  }

  /** Written as latin-1, one byte per character: encoding it as UTF-8 costs Node several times as much. */
  sendBy(client: Redis): void {
    const { stream } = client;
    stream.setDefaultEncoding("latin1");
    void client.sendCommand(this);
    stream.setDefaultEncoding("utf8");
    // Frees the memory: ioredis keeps the command until the reply, and never sends it again.
    this.#text = "";
  }

  override toWritable(): string {
    return this.#text;
  }
}

// The constructor of ioredis creates a promise for every command, which is not used here. If a later version renames this method, only speed is lost.
Object.defineProperty(WireCommand.prototype, "initPromise", { value: () => {} });

// A client of ioredis 6 calls this on every command, also when the engine has loaded ioredis 5, whose commands lack it. Replies are not converted here.
Object.defineProperty(WireCommand.prototype, "setReplyContext", { value: () => {} });
