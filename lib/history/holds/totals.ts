import { type FamilyOf, OTHER_PATTERNS, setBounded } from "@/lib/contract";
import { addFigures, createFigures, type Figures } from "./figures";

const LABELS_MAX = 50;
/** The most labels that are single names, so that the rest of `LABELS_MAX` remains for families. */
const NAMES_MAX = 40;
const CANDIDATES_MAX = 1000;

/** What this process has counted, by metric label. A count never moves to another label. */
export class HoldTotals {
  readonly byLabel = new Map<string, Figures>();
  readonly #familyOf: FamilyOf;
  /** The number of holds of each family that has no label yet. */
  readonly #candidates = new Map<string, number>();

  constructor(familyOf: FamilyOf) {
    this.#familyOf = familyOf;
  }

  add(pattern: string, figures: Figures): void {
    const family = this.#familyOf(pattern);
    const label = this.byLabel.has(family) || this.#admit(family, figures.holds) ? family : OTHER_PATTERNS;
    this.byLabel.set(label, addFigures(this.byLabel.get(label) ?? createFigures(), figures, 1));
  }

  /**
   * Decides whether a family gets its own label. With a single hold it gets none unless it is wholly masked, since the
   * name may be a slug or a secret.
   */
  #admit(family: string, addedHolds: number): boolean {
    const holds = (this.#candidates.get(family) ?? 0) + addedHolds;
    setBounded(this.#candidates, family, holds, CANDIDATES_MAX);
    if (family === OTHER_PATTERNS || (holds < 2 && !isWhollyMasked(family))) return false;
    const labels = [...this.byLabel.keys()].filter((label) => label !== OTHER_PATTERNS);
    const hasRoom = family.includes("*") || labels.filter((label) => !label.includes("*")).length < NAMES_MAX;
    if (hasRoom && labels.length < LABELS_MAX) return true;
    // The series of a label that has merged into a family no longer grows, so it can end.
    const merged = labels.find((label) => this.#familyOf(label) !== label);
    return merged !== undefined && this.byLabel.delete(merged);
  }
}

/** True for `signup:*`, and false for `article:top-*-tips`, where the rest of the segment may vary too. */
function isWhollyMasked(family: string): boolean {
  const masked = family.split(/[:|#/]/.test(family) ? /[:|#/{}]/ : /[-_.{}]/).filter((part) => part.includes("*"));
  return masked.length > 0 && masked.every((part) => part === "*");
}
