// lib/cli: the command line, for the day the console is down: the same actions, verdicts and record, straight on the masters.

export { main } from "./command-line";
