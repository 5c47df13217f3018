// The rules of test/unit/tidy.test.ts, each with files that break it and similar files that do not.

import { importTable, indexComments, indexImports, packageHomes, serverOnly } from "./tidy-imports";
import { purity } from "./tidy-purity";
import { emptyCatches, folderNames, longC, silencedTypes } from "./tidy-shape";
import type { Rule, SourceText } from "./tidy-source";

/** One planted file. */
export function plant(path: string, ...lines: string[]): SourceText {
  return { path, text: `${lines.join("\n")}\n` };
}

/** A rule with examples. */
export interface RuleCase {
  readonly rule: Rule;
  readonly says: string;
  /** Files that break the rule once each, with the place that it must report. */
  readonly broken: readonly (readonly [SourceText, string])[];
  /** Similar files that do not break it. */
  readonly sound: readonly SourceText[];
}

/** Every rule over source files. */
export const RULES: readonly RuleCase[] = [
  {
    rule: importTable,
    says: "a module imports only what its row of the table lists",
    broken: [
      [plant("lib/engine/core/a.ts", "", 'import { b } from "@/lib/engine/redis";'), "lib/engine/core/a.ts:2"],
      [plant("lib/engine/core/a.ts", 'export type { B } from "@/lib/engine/redis";'), "lib/engine/core/a.ts:1"],
      [plant("components/locks/a.tsx", 'import type { B } from "@/lib/server";'), "components/locks/a.tsx:1"],
      [plant("lib/web/a.ts", 'export const b = () => import("@/lib/engine/redis");'), "lib/web/a.ts:1"],
      [plant("lib/web/a.ts", 'import { b } from "../redis";'), "lib/web/a.ts:1"],
      [plant("lib/web/a.ts", 'import { b, type C } from "@/lib/api/actions";'), "lib/web/a.ts:1"],
      [plant("app/api/v1/locks/route.ts", 'import { r } from "@/lib/locks";'), "app/api/v1/locks/route.ts:1"],
      [plant("app/page.tsx", 'import { r } from "@/lib/engine/redis";'), "app/page.tsx:1"],
      [plant("lib/setup/a.mjs", 'import { r } from "../runtime/b.mjs";'), "lib/setup/a.mjs:1"],
      [plant("lib/novel/a.ts", 'import { r } from "@/lib/engine/core";'), "lib/novel/a.ts:1"],
      [plant("lib/server/a.ts", 'import { r } from "@/test/support/b";'), "lib/server/a.ts:1"],
    ],
    sound: [
      plant("lib/engine/redis/a.ts", 'import type { Fault } from "@/lib/engine/core";', 'import { c } from "./c";'),
      plant(
        "lib/engine/core/a.ts",
        '// import { b } from "@/lib/engine/redis";',
        "export const text = 'from \"@/lib/engine/redis\"';",
      ),
      plant("lib/server/env.ts", 'import { readSettings } from "../setup/settings/settings.mjs";'),
      plant("lib/web/a.ts", 'import type { B } from "@/lib/api/actions";'),
      plant("app/healthz/route.ts", 'import { route } from "@/lib/server";'),
    ],
  },
  {
    rule: indexImports,
    says: "another module is imported through its index.ts, files of the same module directly",
    broken: [
      [plant("lib/engine/redis/a.ts", 'import { b } from "@/lib/engine/core/units";'), "lib/engine/redis/a.ts:1"],
      [plant("lib/engine/redis/a.ts", 'import { b } from "../redlock";'), "lib/engine/redis/a.ts:1"],
      [plant("lib/engine/redis/a.ts", 'import { b } from "./index";'), "lib/engine/redis/a.ts:1"],
      [plant("lib/engine/redis/a.ts", 'import { b } from ".";'), "lib/engine/redis/a.ts:1"],
      [plant("lib/engine/redis/a.ts", 'import { b } from "@/lib/engine/redis";'), "lib/engine/redis/a.ts:1"],
      [plant("lib/engine/redis/a.ts", 'import { b } from "@/lib/engine/redis/b";'), "lib/engine/redis/a.ts:1"],
    ],
    sound: [plant("lib/engine/redis/a.ts", 'import { b } from "@/lib/engine/core";', 'import { c } from "./deep/c";')],
  },
  {
    rule: indexComments,
    says: "every module of lib has an index.ts that begins with what it is for",
    broken: [
      [plant("lib/engine/redis/a.ts", "export const a = 1;"), "lib/engine/redis/index.ts:1"],
      [plant("lib/engine/redis/index.ts", 'export { a } from "./a";'), "lib/engine/redis/index.ts:1"],
    ],
    sound: [
      plant("lib/engine/redis/index.ts", "// lib/engine/redis: the only home of ioredis.", 'export { a } from "./a";'),
    ],
  },
  {
    rule: packageHomes,
    says: "a package is imported only in its own modules",
    broken: [
      [plant("components/locks/a.tsx", 'import Link from "next/link";'), "components/locks/a.tsx:1"],
      [plant("lib/server/a.ts", 'import { Redis } from "ioredis";'), "lib/server/a.ts:1"],
      [plant("components/a.tsx", 'import useSWR from "swr";'), "components/a.tsx:1"],
      [plant("lib/server/a.ts", 'import { spawn } from "node:child_process";'), "lib/server/a.ts:1"],
      [plant("lib/engine/redis/a.ts", 'import { headers } from "next/headers";'), "lib/engine/redis/a.ts:1"],
    ],
    sound: [
      plant("lib/engine/redis/a.ts", 'import { Redis } from "ioredis";'),
      plant(
        "components/a.tsx",
        'import { usePathname } from "next/navigation";',
        'import { useTheme } from "next-themes";',
      ),
      plant("test/support/a.ts", 'import { Redis } from "ioredis";'),
    ],
  },
  {
    rule: serverOnly,
    says: "the composition root cannot be bundled for a browser",
    broken: [[plant("lib/server/index.ts", "// lib/server: the composition root."), "lib/server/index.ts:1"]],
    sound: [plant("lib/server/index.ts", "// lib/server: the composition root.", 'import "server-only";')],
  },
  {
    rule: purity,
    says: "the algorithm, layouts, contract and incidents have no clock, chance, timer, network, log or environment of their own",
    broken: [
      [plant("lib/engine/core/a.ts", "", "export const a = () => Date.now();"), "lib/engine/core/a.ts:2"],
      [plant("lib/engine/core/a.ts", "export const a = () => new Date();"), "lib/engine/core/a.ts:1"],
      [plant("lib/masters/layouts/a.ts", "export const a = () => Math.random();"), "lib/masters/layouts/a.ts:1"],
      [plant("lib/engine/core/a.ts", "export const a = () => performance.now();"), "lib/engine/core/a.ts:1"],
      [plant("lib/engine/core/a.ts", "export const a = () => globalThis.performance.now();"), "lib/engine/core/a.ts:1"],
      [plant("lib/engine/core/a.ts", "export const a = () => setTimeout(a, 1);"), "lib/engine/core/a.ts:1"],
      [plant("lib/api/contract/a.ts", "export const a = () => fetch('/');"), "lib/api/contract/a.ts:1"],
      [plant("lib/api/contract/a.ts", "export const a = () => console.log(1);"), "lib/api/contract/a.ts:1"],
      [plant("lib/api/contract/a.ts", "export const a = process.env.HOME;"), "lib/api/contract/a.ts:1"],
      [plant("lib/engine/core/a.ts", "export const a = () => crypto.randomUUID();"), "lib/engine/core/a.ts:1"],
      [plant("lib/engine/core/a.ts", "export const a = AbortSignal.timeout(5);"), "lib/engine/core/a.ts:1"],
      [plant("lib/engine/core/a.ts", 'import { createHash } from "node:crypto";'), "lib/engine/core/a.ts:1"],
      [plant("lib/engine/core/a.ts", 'import { z } from "zod";'), "lib/engine/core/a.ts:1"],
    ],
    sound: [
      plant(
        "lib/engine/core/a.ts",
        "// Not Date.now(): the wall clock moves.",
        "export const a = (at: number) => new Date(at);",
      ),
      plant("lib/engine/core/a.ts", "export const a = (clock: { now(): number }) => clock.now();"),
      plant("lib/api/contract/a.ts", 'import * as z from "zod";', "export const a = z.string();"),
      plant("lib/engine/redis/a.ts", "export const a = () => performance.now();"),
    ],
  },
  {
    rule: longC,
    says: "a C file is short enough to read before it is compiled",
    broken: [[plant("lib/embedded/a.c", ...Array(91).fill("//")), "lib/embedded/a.c:91"]],
    sound: [plant("lib/embedded/a.c", ...Array(90).fill("//")), plant("lib/embedded/a.ts", ...Array(91).fill("//"))],
  },
  {
    rule: silencedTypes,
    says: "no comment switches off the type checker",
    broken: [
      [plant("lib/engine/redis/a.ts", "", "// @ts-nocheck", "export const a = 1;"), "lib/engine/redis/a.ts:2"],
      [plant("test/unit/a.test.ts", "// @ts-expect-error", "export const a = 1;"), "test/unit/a.test.ts:1"],
    ],
    sound: [plant("lib/engine/redis/a.ts", 'export const a = "@ts-nocheck";')],
  },
  {
    rule: emptyCatches,
    says: "an empty catch has a comment that says why",
    broken: [[plant("lib/engine/redis/a.ts", "try { f(); } catch {}"), "lib/engine/redis/a.ts:1"]],
    sound: [plant("lib/engine/redis/a.ts", "try { f(); } catch {", "  // It is gone already, as wanted.", "}")],
  },
  {
    rule: folderNames,
    says: "a folder's name says what is in it",
    broken: [[plant("lib/engine/redis/utils/a.ts"), "lib/engine/redis/utils/a.ts:1"]],
    sound: [plant("lib/engine/redis/utils.ts"), plant("app/locks/[resource]/page.tsx")],
  },
];
