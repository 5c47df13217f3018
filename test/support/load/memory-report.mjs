// Loaded into a console through NODE_OPTIONS: prints the bytes on its heap after a forced collection, at each SIGUSR2.

import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

process.on("SIGUSR2", () => {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc");
  // The second one frees what finalizers of the first one let go.
  collect();
  setImmediate(() => {
    collect();
    console.log(`heap ${process.memoryUsage().heapUsed}`);
  });
});
