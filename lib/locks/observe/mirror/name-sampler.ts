// Chooses the keys of a large server whose values a fast scan reads. Names are grouped into "shapes" by their leading
// segments, with IDs ignored: `user:17:cart` and `user:42:cart` have the shape `user:*:cart`. The first names of each
// shape are read, and more of them where those were locks.
//
// The shapes form a tree with one level per segment: the root, `user`, `user:*`, `user:*:cart`. A name uses a read of
// the first shape on its path that has any left, and is skipped if none has.

/** The number of names of one shape that are read. The count starts again after each lock among them. */
const SAMPLE_SIZE = 200;
/**
 * The smallest share for which a segment gets its own shape. The root shape has a share of 1. Its nth child after one
 * separator gets 1/n of that, and so on down the tree, except that an `ANY` child gets half its parent's share. So
 * names with slugs, which have no common shape, cannot use up the reads that rare names beside them need.
 */
const SHARE_MIN = 1 / 1000;
/** A shape with a smaller share gets a smaller sample. */
const FULL_SAMPLE_SHARE = 1 / 4;
const SHAPES_MAX = 50_000;
/** After this many reads in total, a new shape gets only one. */
const SAMPLED_READS_MAX = 10_000;
const SEGMENTS_MAX = 24;
/** The most reads that unconfirmed locks add to all samples together, since sessions look like locks too. */
const POSSIBLE_READS_MAX = 20_000;
/**
 * The placeholder for a segment that has a digit or is as long as a hash, and for segments that get no shape of their
 * own.
 */
const ANY = "*";
const WORD_LENGTH_MAX = 24;

const [LETTER, DIGIT, SEPARATOR] = [0, 1, 2];
const CLASSES = Uint8Array.from({ length: 128 }, (_, code) => {
  const char = String.fromCharCode(code);
  return /\d/.test(char) ? DIGIT : /[a-z]/i.test(char) ? LETTER : SEPARATOR;
});

/** The names that begin with the same segments. */
interface Shape {
  /** The shape's fraction of the sampling budget, which determines the size of its sample. */
  readonly share: number;
  /** How many more of its names are read. After that, the next segment decides. */
  reads: number;
  /** The longer shapes, by the character code of the separator and then by the next segment. */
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

  /**
   * Refills the sample of the name's longest shape, so that more names like this lock's are read. Unconfirmed locks do
   * so only up to `POSSIBLE_READS_MAX`.
   */
  noteLock(name: string, isConfirmed: boolean): void {
    const shape = this.#find(name, true, () => false);
    if (shape === undefined || (!isConfirmed && this.#possibleReads >= POSSIBLE_READS_MAX)) return;
    if (!isConfirmed) this.#possibleReads += Math.max(0, SAMPLE_SIZE - shape.reads);
    shape.reads = SAMPLE_SIZE;
  }

  /**
   * Follows a name's segments down the tree, and returns the first shape for which `endsSearch` is true, or else the
   * longest. This runs for every name, so it uses no regular expression.
   *
   * @param creates whether to add missing shapes. If false, a missing shape makes the result undefined.
   */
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

  /**
   * The child of a shape for the next segment. The first case that applies decides:
   * 1. The segment already has a child: that child.
   * 2. There is no room for another child (`SHARE_MIN`, `SHAPES_MAX`), and an `ANY` child exists: that child.
   * 3. The tree is full: the shape itself.
   * 4. `creates` is false: undefined.
   * 5. Otherwise a new child: for this segment if there is room, or else for `ANY`.
   */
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
