#!/usr/bin/env node
// The installed command `redlock-console`. It enlarges the thread pool, in which name lookups that get no answer would
// otherwise hold up all others. This file is CommonJS, because loading an ES module already creates the pool.

process.env.UV_THREADPOOL_SIZE = process.env.UV_THREADPOOL_SIZE || "64";
import("./main.mjs");
