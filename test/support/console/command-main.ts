import { runCommandLine } from "./run-command-line";

// Ends the process although connections may still be closing.
process.exit(await runCommandLine(process.argv.slice(2)));
