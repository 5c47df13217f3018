import type { LabAudience } from "@/lib/contract";

interface AudienceOptions {
  /** How long the driver's page may be closed, milliseconds. A page that is reloaded is back sooner. */
  readonly leaveMs: number;
  /** Whether a run is in progress. */
  readonly isOn: () => boolean;
  /** Called when the last page that watched the run is closed. */
  readonly onDeserted: () => void;
  readonly onChange: () => void;
}

/** The pages that show the lab, and the one among them that controls its run. */
export class Audience {
  readonly #options: AudienceOptions;
  /** Connections by viewer. A page that reconnects has two for a moment. */
  readonly #viewers = new Map<string, number>();
  #driver: string | null = null;
  /** Only a run that was started or taken over from a page is ended when no page is left. */
  #isAttended = false;
  #timer: NodeJS.Timeout | null = null;

  constructor(options: AudienceOptions) {
    this.#options = options;
  }

  view(): LabAudience {
    return { viewers: this.#viewers.size, driver: this.#driver };
  }

  /** Whether this viewer may control the run: no other viewer does. */
  mayDrive(viewer: string | null): boolean {
    return this.#driver === null || this.#driver === viewer;
  }

  /** Sets who controls a new run; null = no viewer. */
  begin(viewer: string | null): void {
    this.#isAttended = viewer !== null;
    this.#seat(viewer);
  }

  /** Lets this viewer control the run, even if another one did. */
  takeOver(viewer: string): void {
    this.#isAttended = true;
    this.#seat(viewer);
  }

  /** @param viewer null = a viewer without a name, who only watches @returns leaves */
  join(viewer: string | null): () => void {
    const name = viewer ?? `anonymous ${Math.random()}`;
    this.#viewers.set(name, (this.#viewers.get(name) ?? 0) + 1);
    this.#changed();
    return () => {
      const left = (this.#viewers.get(name) ?? 1) - 1;
      if (left === 0) this.#viewers.delete(name);
      else this.#viewers.set(name, left);
      this.#changed();
    };
  }

  /** Stops waiting for a page to come back. */
  close(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
  }

  #seat(viewer: string | null): void {
    this.#driver = viewer;
    this.#changed();
  }

  #changed(): void {
    this.#options.onChange();
    const isAway = this.#driver === null ? this.#viewers.size === 0 : !this.#viewers.has(this.#driver);
    if (!this.#isAttended || !isAway || !this.#options.isOn()) this.close();
    else this.#timer ??= setTimeout(() => this.#giveUp(), this.#options.leaveMs);
  }

  #giveUp(): void {
    this.#timer = null;
    if (this.#viewers.size === 0) this.#options.onDeserted();
    else this.#seat(null);
  }
}
