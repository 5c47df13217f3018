// Splits the output of MONITOR into lines and words. It looks at each byte once, and keeps a bounded part of each line.
// In `+1700000000.123456 [0 10.0.0.1:5000] "DEL" "lock:a"`, the words are `DEL` and `lock:a`.

export interface MonitorLine {
  /** The text before the first word, or the start of a line that is no command. */
  readonly head: string;
  /** As MONITOR prints them, without their quotes. A shortened word ends with a null byte and its full length, so it equals no whole word. */
  readonly words: readonly string[];
  /** Its size without escapes, which make binary data about three times as long. */
  readonly bytes: number;
}

const HEAD_LENGTH_MAX = 300;
/**
 * The text kept of one line, which is enough for a large script. Beyond it, each word keeps only its first
 * `WORD_LENGTH_MIN` characters, so that the keys and options after a large value are still read.
 */
const LINE_LENGTH_MAX = 256 * 1024;
const WORD_LENGTH_MIN = 1024;
const WORDS_MAX = 20_000;

const LINE_FEED = 0x0a;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const LETTER_X = 0x78;

export class MonitorLines {
  #head = "";
  #words: string[] = [];
  #bytes = 0;
  #keptLength = 0;
  /** Null outside of quotes. */
  #word: string | null = null;
  #wordLength = 0;
  #followsBackslash = false;

  /** A line has begun and not ended. */
  get isInLine(): boolean {
    return this.#head !== "";
  }

  /** Yields the lines that end in this chunk. A word that its line leaves open is dropped. */
  *read(chunk: Buffer): Generator<MonitorLine> {
    let from = 0;
    for (let end = chunk.indexOf(LINE_FEED); end >= 0; end = chunk.indexOf(LINE_FEED, from)) {
      this.#append(chunk, from, end);
      yield this.#endLine();
      from = end + 1;
    }
    this.#append(chunk, from, chunk.length);
  }

  #append(chunk: Buffer, from: number, to: number): void {
    let at = from;
    while (at < to) at = this.#word === null ? this.#readGap(chunk, at, to) : this.#readWord(chunk, at, to);
    this.#bytes += to - from;
  }

  /** Reads through the next quote. @returns where to continue */
  #readGap(chunk: Buffer, from: number, to: number): number {
    let at = from;
    while (at < to && chunk[at] !== QUOTE) at += 1;
    const isHead = this.#words.length === 0;
    if (isHead) this.#head += chunk.toString("latin1", from, Math.min(at, from + HEAD_LENGTH_MAX - this.#head.length));
    if (at === to) return to;
    if (!isHead || this.#head.endsWith("] ")) this.#word = "";
    else if (this.#head.length < HEAD_LENGTH_MAX) this.#head += '"';
    return at + 1;
  }

  /** Reads through the closing quote. @returns where to continue */
  #readWord(chunk: Buffer, from: number, to: number): number {
    const end = this.#findClosingQuote(chunk, from, to);
    const room = Math.max(WORD_LENGTH_MIN, LINE_LENGTH_MAX - this.#keptLength) - this.#wordLength;
    const word = this.#word + (room > 0 ? chunk.toString("latin1", from, Math.min(end, from + room)) : "");
    this.#wordLength += end - from;
    this.#word = end === to ? word : null;
    if (end === to) return to;
    if (this.#words.length < WORDS_MAX)
      this.#words.push(word.length < this.#wordLength ? `${word}\0${this.#wordLength}` : word);
    this.#keptLength += word.length;
    this.#wordLength = 0;
    return end + 1;
  }

  /** Deducts the escapes on its way from the line's size. @returns `to` without a closing quote */
  #findClosingQuote(chunk: Buffer, from: number, to: number): number {
    let followsBackslash = this.#followsBackslash;
    let addedByEscapes = 0;
    let at = from;
    for (; at < to; at += 1) {
      const byte = chunk[at];
      if (followsBackslash) addedByEscapes += byte === LETTER_X ? 3 : 1;
      else if (byte === QUOTE) break;
      followsBackslash = !followsBackslash && byte === BACKSLASH;
    }
    this.#followsBackslash = followsBackslash;
    this.#bytes -= addedByEscapes;
    return at;
  }

  #endLine(): MonitorLine {
    const line = { head: this.#head, words: this.#words, bytes: Math.max(0, this.#bytes) };
    this.#head = "";
    this.#words = [];
    this.#bytes = 0;
    this.#keptLength = 0;
    this.#word = null;
    this.#wordLength = 0;
    this.#followsBackslash = false;
    return line;
  }
}
