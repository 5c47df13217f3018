import { CYCLED_MAX, type Learned, suggestPattern } from "@/lib/contract";
import type { Families } from "../families";
import type { KeyState } from "../../observe/mirror/key-state";
import { RecentMap } from "../../common/recent-map";
import { mayConfirmName } from "./names";

type Stored = NonNullable<Learned["cycled"]>[number];

/** The names that their cycles have confirmed as locks, and the families of those that have a lock library's tokens. */
export class CycledLocks {
  readonly #families: Families;
  readonly #names = new RecentMap<Stored>(2 * CYCLED_MAX);
  /** The library of each family's pattern. It is rebuilt when families merge. */
  #libraries = new RecentMap<string>(2 * CYCLED_MAX);
  #version = 0;
  #hasLibraries = false;
  #hasChanged = false;

  constructor(families: Families) {
    this.#families = families;
  }

  add(lock: Stored): void {
    this.restore([lock]);
    this.#hasChanged = true;
  }

  restore(locks: readonly Stored[]): void {
    for (const lock of locks) {
      this.#names.set(lock.name, lock);
      this.#addFamily(lock);
    }
  }

  /** Whether a key with the right token would be confirmed under this name. */
  covers(resource: string): boolean {
    return this.#names.get(resource) !== undefined || this.#findLibrary(resource) !== undefined;
  }

  confirms(resource: string, key: Pick<KeyState, "valueKind" | "recognition"> | null): boolean {
    if (key?.valueKind !== "token") return false;
    if (this.#names.get(resource) !== undefined) return true;
    return key.recognition !== null && this.#findLibrary(resource) === key.recognition.id;
  }

  /** Whether a name was added since the last call. */
  takeChanged(): boolean {
    const hasChanged = this.#hasChanged;
    this.#hasChanged = false;
    return hasChanged;
  }

  list(): Stored[] {
    return Array.from(this.#names.entries(), ([, lock]) => lock);
  }

  #findLibrary(resource: string): string | undefined {
    if (!this.#hasLibraries) return undefined;
    if (this.#version !== this.#families.version) {
      this.#version = this.#families.version;
      this.#libraries = new RecentMap(2 * CYCLED_MAX);
      for (const lock of this.list()) this.#addFamily(lock);
    }
    const libraryId = this.#libraries.get(this.#findPattern(resource));
    return libraryId !== undefined && mayConfirmName(resource, libraryId) ? libraryId : undefined;
  }

  #addFamily({ name, libraryId }: Stored): void {
    if (libraryId === null) return;
    this.#hasLibraries = true;
    this.#libraries.set(this.#findPattern(name), libraryId);
  }

  #findPattern(resource: string): string {
    return suggestPattern(resource, this.#families.find(resource));
  }
}
