import { readFileSync } from "node:fs";

/** Commands and tests of the project run in its folder. */
const PAGE = "docs/redis-permissions.md";

/** The servers that take each line of an ACL, as the page's steps say. */
const SERVERS_OF_LINES = ["6.0", "6.2", "7.2"].map((first) => `Redis ${first} and later, Valkey 7.2 and later`);

/** Who uses the console, by the headings of the page. */
export type Role = "Reader" | "Operator";

/** A server program, as it names itself. */
export interface ServerVersion {
  readonly name: "Redis" | "Valkey";
  /** For instance 7.0.15. */
  readonly version: string;
}

/**
 * The user that the operator's page makes on this server: the words behind `ACL SETUSER`, its name first.
 *
 * @throws Error when the page has no line for it
 */
export function userOnPage(role: Role, server: ServerVersion, page = readFileSync(PAGE, "utf8")): readonly string[] {
  const section = page.split(/^#+ /m).find((text) => text.startsWith(`${role}\n`)) ?? "";
  const lines = Array.from(section.matchAll(/^ACL SETUSER console (.+)$/gm), ([, rules = ""]) => rules.split(" "));
  if (lines.length !== SERVERS_OF_LINES.length) throw new Error(`${PAGE} has ${lines.length} lines for the ${role}`);
  const rules = lines.filter((_, index) => isAmong(SERVERS_OF_LINES[index] ?? "", server)).flat();
  if (rules.length === 0) {
    throw new Error(`${PAGE} has no line of a ${role.toLowerCase()} for ${server.name} ${server.version}`);
  }
  return ["console", ...rules];
}

/** The rules of each row in the page's tables of permissions to add and to remove, such as `["+eval", "+evalsha"]`. */
export function listAdjustments(page = readFileSync(PAGE, "utf8")): readonly (readonly string[])[] {
  const rulesIn = (cell: string): string[] =>
    [...cell.matchAll(/`([+&][^`]+)`/g)].flatMap(([, rules = ""]) => rules.replaceAll("\\|", "|").split(" "));
  const rows = [...page.matchAll(/^\| (.+) \| (.+) \|$/gm)].map(([, first = "", second = ""]) =>
    first.startsWith("`+") ? rulesIn(first).map((rule) => rule.replace("+", "-")) : rulesIn(second),
  );
  return rows.filter((rules) => rules.length > 0);
}

/** @param servers for instance `Redis 7.0 to 8.2, Valkey 9.0 and later` */
function isAmong(servers: string, { name, version }: ServerVersion): boolean {
  const own = minorOf(version);
  return [...servers.matchAll(/(Redis|Valkey) (\d+\.\d+)(?: to (\d+\.\d+)| (and later))?/g)].some(
    ([, of, first = "", last = first, isOpen]) =>
      of === name && own >= minorOf(first) && (isOpen !== undefined || own <= minorOf(last)),
  );
}

/** 7.0.15 as 7000. */
function minorOf(version: string): number {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  return 1000 * major + minor;
}
