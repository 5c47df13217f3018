// Before each component test file. Node.js 25 and later define these globals themselves, so Vitest does not install those of happy-dom.

import { Storage } from "happy-dom";

for (const name of ["localStorage", "sessionStorage"])
  Object.defineProperty(globalThis, name, { value: new Storage(), configurable: true, writable: true });
