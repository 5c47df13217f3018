// Commands on the key `k` that Redis 7 rejects for their arguments, and similar ones that it accepts.

const NO_INTEGERS = ["600.5", "600.0", "6e2", "+600", "0600", "-0", "", "NaN", "undefined", "9223372036854775808"];
const WITH_POSITIVE_TTL = [
  "SET k T NX PX $",
  "SET k T EX $",
  "SET k T XX PXAT $",
  "SET k T EXAT $",
  "SETEX k $ T",
  "PSETEX k $ T",
  "GETEX k EX $",
  "GETEX k PXAT $",
];
const WITH_ANY_TTL = ["EXPIRE k $", "PEXPIRE k $", "EXPIREAT k $", "PEXPIREAT k $ XX"];

function fill(commands: readonly string[], words: readonly string[]): string[] {
  return commands.flatMap((command) => words.map((word) => command.replace("$", word)));
}

export const INVALID_COMMANDS: readonly string[] = [
  ...fill([...WITH_POSITIVE_TTL, ...WITH_ANY_TTL, "INCRBY k $", "HINCRBY k T $"], NO_INTEGERS),
  ...fill(WITH_POSITIVE_TTL, ["0", "-1"]),
  ...fill(["SET k T PX $", "PEXPIRE k $", "SETEX k $ T", "EXPIREAT k $"], ["9223372036854775807"]),
  ...fill(["SET k T $"], ["[object]", "600", "NX XX", "NX PX", "EX 9 PX 9000", "EX 9 KEEPTTL", "PERSIST", "EX 9 EX 0"]),
  ...fill(["EXPIRE k 600 $"], ["NX XX", "NX GT", "GT LT", "600"]),
  ...fill(["GETEX k $"], ["NX", "EX", "EX 9 PERSIST", "KEEPTTL"]),
  ...fill(["ZADD k $"], ["NaN T", "T 1", "1 T 2", "NX XX 1 T", "NX GT 1 T", "INCR 1 T 2 U", "NX CH"]),
  ...["EXPIRE k -9223372036854775807", "MSET k T x", "MSETNX k T x", "HSET k T 1 U", "SETRANGE k -1 T", "SETBIT k 0 2"],
  ...["SET k", "SETNX k T 600", "SETEX k 600", "PEXPIRE k", "GETDEL k T", "PERSIST k T", "GETSET k", "HSETNX k T"],
];

export const VALID_COMMANDS: readonly string[] = [
  ...fill([...WITH_POSITIVE_TTL, ...WITH_ANY_TTL], ["600", "9000000000000000"]),
  ...fill(WITH_ANY_TTL, ["0", "-1"]),
  ...fill(["SET k T $"], ["nx px 600", "NX NX", "EX 0 EX 9", "KEEPTTL XX", "NX GET", "PXAT 9223372036854775807"]),
  ...fill(["EXPIRE k 600 $"], ["NX", "XX GT", "lt", "GT GT"]),
  ...fill(["ZADD k $"], ["1.5 T", "-inf T", "1e3 T .5 U", "XX GT CH 1 T", "INCR 1 T"]),
  ...["SET k NX", "GETEX k", "GETEX k PERSIST", "MSET k T x U", "HSET k T 1 U 2", "HINCRBY k T -1", "INCRBY k 0"],
  ...["SETRANGE k 0 T", "SETBIT k 0 1", "SETNX k T", "GETDEL k", "PERSIST k", "GETSET k T", "HSETNX k T 1"],
];
