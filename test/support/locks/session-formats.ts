import * as fc from "fast-check";
import "../seed";

const text = (characters: string, length: number): fc.Arbitrary<string> =>
  fc.noBias(fc.string({ unit: fc.noBias(fc.constantFrom(...characters)), minLength: length, maxLength: length }));

const LOWER = "0123456789abcdefghijklmnopqrstuvwxyz";
const ALPHANUMERIC = `${LOWER}ABCDEFGHIJKLMNOPQRSTUVWXYZ`;
const HEX = LOWER.slice(0, 16);

/** Names of session locks, with `%` for the ID, and the IDs that each framework generates. */
export const SESSION_FORMATS: readonly (readonly [form: string, id: fc.Arbitrary<string>])[] = [
  // PHP with 5 and 6 bits per character, and with an application's own generator.
  ["PHPREDIS_SESSION:%_LOCK", text(LOWER.slice(0, 32), 26)],
  ["shop:%_LOCK", text(`${ALPHANUMERIC},-`, 22)],
  ["PHPREDIS_SESSION:%_LOCK", text(`${ALPHANUMERIC}_-`, 22)],
  // Express, CodeIgniter, Spring, Laravel and Django.
  ["lock:sess:%", text(`${ALPHANUMERIC}_-`, 32)],
  ["ci_session:%:lock", text(HEX, 40)],
  ["lock:spring:session:%", text(HEX, 32).map((hex) => hex.replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-"))],
  ["laravel_cache_session:%:lock", text(ALPHANUMERIC, 40)],
  ["session_lock_%", text(LOWER, 32)],
  // 16 bytes in standard base64.
  ["lock:session:%", text(`${ALPHANUMERIC}+/`, 22).map((id) => `${id}==`)],
];
