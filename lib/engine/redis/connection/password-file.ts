import { passwordIn } from "../../node-files";

/** A file with the password of a node. It is read for each connection, since passwords are changed while a program runs. */
export class PasswordFile {
  readonly #path: string;
  #password: string | undefined;
  #readAt = 0;
  #error: unknown = null;

  constructor(path: string) {
    this.#path = path;
  }

  /** The last password that could be read: while the file is being replaced, it may be missing for a moment. */
  read(): string | undefined {
    try {
      this.#password = passwordIn(this.#path);
      this.#readAt = Date.now();
    } catch (error) {
      this.#error = error;
    }
    return this.#password;
  }

  /** @throws Error with a few words for the operator when no password could be read yet */
  check(): void {
    if (this.#password === undefined) throw this.#error;
  }

  /** For the operator, when the server has refused the password. */
  get source(): string {
    const time = new Date(this.#readAt).toISOString().slice(11, 19);
    return `password of ${this.#path}, read at ${time} UTC`;
  }
}
