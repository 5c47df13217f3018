/** What `--help` prints without a command. It must fit one screen. */
export const OVERVIEW = `Usage: redlock-console [COMMAND] [OPTIONS]

Without a command, starts the console, with five local Redis servers if no nodes are configured.

Inspect a lock:
  why NAME            show its value and what to do; --trace adds clients; part of a name is enough
  show NAME           show its key on each node
  trace [NAME]        list clients' commands for 5s or --duration; --yes skips its question
  holds NAME          list who held it, and how each hold ended
Find locks:
  list, watch         list locks, or print their changes
  find TEXT           scan all databases for key names
  holder, clients     look up a token, or the engine's clients
  stats               rank lock families by waiting, holds or expiries
Free a lock:
  force-expire [NAME] delete it now
  revoke [NAME]       keep its holder from extending it
  request-release     ask its holder to stop
  undo NAME           restore a key that a console removed
Take a lock:
  run, acquire, extend, release
Administer:
  rules               mark names as locks or not locks
  nodes, can-restart, drain, undrain, bootstrap
  backup, restore, import-audit, nodes-moved, config, password, completion

Examples:
  redlock-console why invoice:7 --nodes redis://10.0.0.5
  redlock-console list is:problem --url https://locks.example.com
  redlock-console run --lock nightly --nodes redis://10.0.0.5 -- ./report.sh

--nodes connects to Redis. --url asks a running console, with the token in REDLOCK_TOKEN.
--json prints JSON, and --version the version.
For options and exit codes, run help COMMAND. For all settings, run help settings.`;
