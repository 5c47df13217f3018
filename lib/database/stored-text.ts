import { type KyselyPlugin, PostgresQueryCompiler, SqliteQueryCompiler } from "kysely";

// PostgreSQL rejects NUL, SQLite's functions end a string at it, and UTF-8 cannot hold a lone surrogate. Each is stored as U+0001 followed by the
// four hexadecimal digits of its code unit, written as U+0010 to U+001F so that a search for "00" does not match them. Characters are escaped
// one by one, so `=` and LIKE work on the stored form. This is a stored format: changing it needs a migration.

// biome-ignore lint/suspicious/noControlCharactersInRegex: these are the characters to escape
const UNSAFE = /[\x00\x01\p{Surrogate}]/gu;
// biome-ignore lint/suspicious/noControlCharactersInRegex: an escape consists of control characters
const ESCAPE = /\x01([\x10-\x1f]{4})/g;

function encode(value: unknown): unknown {
  if (typeof value !== "string") return value;
  return value.replace(UNSAFE, (character) =>
    String.fromCharCode(1, ...[12, 8, 4, 0].map((shift) => 0x10 | ((character.charCodeAt(0) >> shift) & 0xf))),
  );
}

function decode(text: string): string {
  return text.replace(ESCAPE, (_, digits: string) =>
    String.fromCharCode([...digits].reduce((code, digit) => (code << 4) | (digit.charCodeAt(0) & 0xf), 0)),
  );
}

// Parameters are encoded by the compilers, because Kysely runs a plugin twice on a subquery.

export class EncodingSqliteCompiler extends SqliteQueryCompiler {
  protected override addParameter(parameter: unknown): void {
    super.addParameter(encode(parameter));
  }
}

export class EncodingPostgresCompiler extends PostgresQueryCompiler {
  protected override addParameter(parameter: unknown): void {
    super.addParameter(encode(parameter));
  }
}

export const decodeResults: KyselyPlugin = {
  transformQuery: ({ node }) => node,
  async transformResult({ result }) {
    for (const row of result.rows) {
      for (const [column, value] of Object.entries(row)) if (typeof value === "string") row[column] = decode(value);
    }
    return result;
  },
};
