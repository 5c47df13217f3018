import { readFileSync } from "node:fs";

/** The manual's first code block with that text, pointed at the local Redis. `page` is relative to `docs`. */
export function readSnippet(page: string, text: string): string {
  const blocks = readFileSync(`docs/${page}.md`, "utf8").matchAll(/```\w+\n(.*?)```/gs);
  const block = Array.from(blocks, ([, code = ""]) => code).find((code) => code.includes(text));
  if (block === undefined) throw new Error(`docs/${page}.md has no code with "${text}".`);
  return block.replaceAll("redis.example.com", "127.0.0.1").replace(/^ +/gm, "");
}
