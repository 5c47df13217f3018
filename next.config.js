import { createRequire } from "node:module";
import { PHASE_PRODUCTION_BUILD } from "next/constants.js";
import { PLACEHOLDER } from "./lib/setup/build-path.mjs";

// Next reads `.env` before this file. It ends a value at the first `#`, which would truncate a node list, so remove the
// settings it added. lib/config reads the files itself.
const nextRequire = createRequire(createRequire(import.meta.url).resolve("next/package.json"));
const initialEnv = nextRequire("@next/env").initialEnv ?? process.env;
for (const name of Object.keys(process.env)) {
  const isSetting = /^REDLOCK_|^(https?_proxy(_file)?|no_proxy)$/i.test(name) || name === "HOST" || name === "PORT";
  if (isSetting && initialEnv[name] === undefined) delete process.env[name];
}

/** The Content-Security-Policy differs per response: see lib/server/http/security-headers.ts. */
const STATIC_HEADERS = [
  { key: "x-frame-options", value: "DENY" },
  { key: "x-content-type-options", value: "nosniff" },
  { key: "referrer-policy", value: "no-referrer" },
];

// A build is for every path: see lib/setup/build-path.mjs. `serve` sets the variable.
globalThis.redlockBasePath ??= "";
const basePathIn = (phase) => (phase === PHASE_PRODUCTION_BUILD ? PLACEHOLDER : globalThis.redlockBasePath);

/** lib/setup/build.mjs sets the variable, and describes the kinds. */
const isRelease = process.env.CONSOLE_BUILD_KIND !== "local";

/** @type {import('next').NextConfig} */
const BUILD_OPTIONS = {
  // Lists the files for `npm run package`. At run time Next would warn, since this server is another one than it expects.
  output: isRelease ? "standalone" : undefined,
  experimental: {
    // Nothing loads the source maps of a build, and the package omits them. `npm run dev` keeps them.
    turbopackSourceMaps: false,
    turbopackMinify: isRelease,
    turbopackFileSystemCacheForBuild: isRelease,
    // Large files compress better, and so do modules that are minified together.
    turbopackMinifyBeforeChunking: false,
    turbopackChunking: { minChunkSize: 400_000, maxMergeChunkSize: 2_000_000, maxChunkSize: 0 },
  },
  turbopack: {
    rules: {
      "**/lib/contract/**/*.ts": { condition: "browser", loaders: ["./lib/setup/without-descriptions.cjs"] },
    },
  },
};

/** @type {(phase: string) => import('next').NextConfig} */
export default (phase) => ({
  basePath: basePathIn(phase),
  env: { REDLOCK_BASE_PATH: basePathIn(phase) },
  ...(phase === PHASE_PRODUCTION_BUILD && BUILD_OPTIONS),
  // Next would otherwise search the folders above for a lock file.
  outputFileTracingRoot: import.meta.dirname,
  instrumentationClientInject: ["./lib/web/browser/without-eval.ts"],
  headers: () => [{ source: "/:path*", headers: STATIC_HEADERS }],
  reactStrictMode: true,
  poweredByHeader: false,
  // No page has a picture to make smaller, and the optimizer would ask any path of ours for one: an event stream then never ends.
  images: { unoptimized: true },
  // `npm test` and `npm run check` check the types, tests included; a build must neither repeat that nor fail over a test file.
  typescript: { ignoreBuildErrors: true },
  // Next would otherwise write rule files for coding assistants at the top level.
  agentRules: false,
  // Without this a development page opened as http://127.0.0.1 never hydrates.
  allowedDevOrigins: ["127.0.0.1", "localhost"],
});
