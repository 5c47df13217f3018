const NAMES = [
  "Alice",
  "Bob",
  "Carol",
  "Dave",
  "Erin",
  "Frank",
  "Grace",
  "Heidi",
  "Ivan",
  "Judy",
  "Kim",
  "Leo",
  "Mia",
  "Noah",
  "Olivia",
  "Paul",
  "Quinn",
  "Rosa",
  "Sam",
  "Tina",
  "Uma",
  "Victor",
  "Wendy",
  "Xavier",
  "Yara",
  "Zoe",
];
const NAME_BY_ID = new Map(NAMES.map((name) => [name.charAt(0), name]));

/**
 * The display name of a lab client. Its ID is a capital letter, which sounds like a node name when read aloud.
 * The processes of a contest are numbered ("P2" becomes "Bob", its third client "Bob #3"). Any other value is returned unchanged.
 */
export function labClientName(id: string): string {
  return id
    .replace(/^[A-Z]$/, (letter) => NAME_BY_ID.get(letter) ?? letter)
    .replace(/^P(\d)(?=$|\.)/, (match, digit: string) => NAMES[Number(digit) - 1] ?? match)
    .replace(/\.(\d+)$/, " #$1");
}
