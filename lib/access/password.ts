// Hashes of passwords, for `npm run password` and for the login.

import { randomBytes, scrypt, timingSafeEqual } from "node:crypto";
import { createInterface } from "node:readline/promises";
import { Writable } from "node:stream";
import { buffer } from "node:stream/consumers";

/** As OWASP recommends for 32 MB of memory. */
const [LOG_N, R, P] = [15, 8, 3];
export const SALT_BYTES = 16;
const KEY_BYTES = 32;
/** Without characters that a shell, a `.env` file or JSON would change. */
const HASH = /^scrypt:(1[0-7]):(8):([1-9]):([\w-]{22}):([\w-]{43})$/;

/** @returns `scrypt:log2(N):r:p:SALT:KEY` */
export async function hashPassword(password: string, salt: Buffer = randomBytes(SALT_BYTES)): Promise<string> {
  const key = await deriveKey(password, salt, [LOG_N, R, P]);
  return ["scrypt", LOG_N, R, P, salt.toString("base64url"), key.toString("base64url")].join(":");
}

export function isPasswordHash(text: unknown): text is string {
  return typeof text === "string" && HASH.test(text);
}

/** Takes the same time for a right and for a wrong password. */
export async function isPasswordOf(password: string, hash: string): Promise<boolean> {
  const [, logN, r, p, salt = "", key = ""] = HASH.exec(hash) ?? [];
  const given = await deriveKey(password, Buffer.from(salt, "base64url"), [Number(logN), Number(r), Number(p)]);
  return timingSafeEqual(given, Buffer.from(key, "base64url"));
}

function deriveKey(password: string, salt: Buffer, [logN, r, p]: readonly [number, number, number]): Promise<Buffer> {
  const N = 2 ** logN;
  // Keyboards write the same letter in several ways.
  const text = password.normalize("NFKC");
  return new Promise((resolve, reject) => {
    scrypt(text, salt, KEY_BYTES, { N, r, p, maxmem: 2 * 128 * N * r }, (error, key) =>
      error ? reject(error) : resolve(key),
    );
  });
}

/** From standard input. */
export async function readPassword(): Promise<string> {
  if (!process.stdin.isTTY) return (await buffer(process.stdin)).toString().replace(/\r?\n$/, "");
  process.stderr.write("Password: ");
  // Typed characters are not shown.
  const output = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lines = createInterface({ input: process.stdin, output, terminal: true });
  try {
    return await lines.question("");
  } finally {
    lines.close();
    process.stderr.write("\n");
  }
}

/** Passwords that are checked at the same time: each takes 32 MB and a quarter of a second. */
const PARALLEL_MAX = 2;
/** More attempts than this wait for no one: the newest is refused. */
const WAITING_MAX = 50;

/** Of a password that no one knows, so that an unknown name takes as long as a wrong password. */
const NO_ONE = `scrypt:15:8:3:${"A".repeat(22)}:${"A".repeat(43)}`;

const waiting: (() => void)[] = [];
let running = 0;

/**
 * @param hash undefined for an unknown name
 * @returns null when too many others wait
 */
export async function checkPassword(password: string, hash: string | undefined): Promise<boolean | null> {
  if (running >= PARALLEL_MAX) {
    if (waiting.length >= WAITING_MAX) return null;
    await new Promise<void>((resolve) => waiting.push(resolve));
  } else running += 1;
  try {
    return (await isPasswordOf(password, hash ?? NO_ONE)) && hash !== undefined;
  } finally {
    // Its place goes to the next one.
    const next = waiting.shift();
    if (next === undefined) running -= 1;
    else next();
  }
}
