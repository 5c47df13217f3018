// Chooses the keys of a large server whose values are read at full speed: the first of each shape of name, and more where those were locks.

/** So many names of one shape are read, and as many again after each lock among them. */
const SAMPLE_SIZE = 200;
/**
 * Each step to a longer shape divides the share of a shape by the number of its alternatives so far, and a shape below this share is not kept.
 * Names with slugs have no common shape, and so cannot use up what the rare names beside them need.
 */
const SHARE_MIN = 1 / 1000;
/** A shape with a smaller share gets a smaller sample. */
const FULL_SAMPLE_SHARE = 1 / 4;
const SHAPES_MAX = 50_000;
/** After so many reads, a new shape gets a single one. */
const SAMPLED_READS_MAX = 10_000;
const SEGMENTS_MAX = 24;
/** Sessions look like locks too, so unconfirmed locks add no more than this to all samples together. */
const POSSIBLE_READS_MAX = 20_000;
/** Stands for a segment with a digit or of a hash's length, and for those that found no room. */
const ANY = "*";
const WORD_LENGTH_MAX = 24;

const [LETTER, DIGIT, SEPARATOR] = [0, 1, 2];
const CLASSES = Uint8Array.from({ length: 128 }, (_, code) => {
  const char = String.fromCharCode(code);
  return /\d/.test(char) ? DIGIT : /[a-z]/i.test(char) ? LETTER : SEPARATOR;
});

/** The names that begin with the same segments. */
interface Shape {
  readonly share: number;
  /** How many more of its names are read. After that, the next segment decides. */
  reads: number;
  /** By the separator before the next segment, and then by that segment. */
  next: Map<number, Map<string, Shape>> | null;
}

export class NameSampler {
  readonly #root = createShape(1);
  #shapes = 1;
  #reads = 0;
  #possibleReads = 0;

  /** Whether to read a name, which then counts towards its sample. */
  take(name: string): boolean {
    const shape = this.#find(name, true, hasReads);
    if (shape === undefined || !hasReads(shape)) return false;
    shape.reads -= 1;
    this.#reads += 1;
    return true;
  }

  /** Whether a name that exists may not have been read. */
  mayHaveSkipped(name: string): boolean {
    const shape = this.#find(name, false, hasReads);
    return shape !== undefined && !hasReads(shape);
  }

  noteLock(name: string, isConfirmed: boolean): void {
    const shape = this.#find(name, true, () => false);
    if (shape === undefined || (!isConfirmed && this.#possibleReads >= POSSIBLE_READS_MAX)) return;
    if (!isConfirmed) this.#possibleReads += Math.max(0, SAMPLE_SIZE - shape.reads);
    shape.reads = SAMPLE_SIZE;
  }

  /** The first shape of a name that ends the search, or else its longest. This runs for every name, so it uses no regular expression. */
  #find(name: string, creates: boolean, endsSearch: (shape: Shape) => boolean): Shape | undefined {
    let shape = this.#root;
    for (let from = 0, depth = 0; from <= name.length && depth < SEGMENTS_MAX && !endsSearch(shape); depth += 1) {
      let [to, hasDigit] = [from, false];
      for (; to < name.length; to += 1) {
        const kind = CLASSES[name.charCodeAt(to)] ?? LETTER;
        if (kind === SEPARATOR) break;
        hasDigit ||= kind === DIGIT;
      }
      const separator = from === 0 ? 0 : name.charCodeAt(from - 1);
      const segment = hasDigit || to - from > WORD_LENGTH_MAX ? ANY : name.slice(from, to);
      const next = this.#step(shape, separator, segment, creates);
      if (next === undefined) return creates ? shape : undefined;
      shape = next;
      from = to + 1;
    }
    return shape;
  }

  #step(shape: Shape, separator: number, segment: string, creates: boolean): Shape | undefined {
    const known = shape.next?.get(separator);
    const found = known?.get(segment);
    if (found !== undefined) return found;
    const share = shape.share / ((known?.size ?? 0) + 1);
    const hasRoom = share >= SHARE_MIN && this.#shapes < SHAPES_MAX;
    const other = hasRoom ? undefined : known?.get(ANY);
    if (other !== undefined) return other;
    if (this.#shapes >= SHAPES_MAX) return shape;
    if (!creates) return undefined;
    const created = createShape(hasRoom && segment !== ANY ? share : shape.share / 2);
    if (this.#reads > SAMPLED_READS_MAX) created.reads = 1;
    shape.next ??= new Map();
    shape.next.set(separator, (known ?? new Map<string, Shape>()).set(hasRoom ? segment : ANY, created));
    this.#shapes += 1;
    return created;
  }
}

function createShape(share: number): Shape {
  return { share, reads: Math.ceil(SAMPLE_SIZE * Math.min(1, share / FULL_SAMPLE_SHARE)), next: null };
}

function hasReads({ reads }: Shape): boolean {
  return reads > 0;
}
