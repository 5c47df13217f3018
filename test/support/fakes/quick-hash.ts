import { randomBytes, scryptSync } from "node:crypto";

/** Like `hashPassword` with the least work that a hash may have: with the usual work a login takes a third of a second of processor time. */
export function quickHash(password: string): string {
  const salt = randomBytes(16);
  const key = scryptSync(password, salt, 32, { N: 2 ** 10, r: 8, p: 1 });
  return ["scrypt", 10, 8, 1, salt.toString("base64url"), key.toString("base64url")].join(":");
}
