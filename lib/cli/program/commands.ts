import type { Command, LocalCommand } from "../command";
import { acquire, extend, release } from "../commands/acquire";
import { canRestart } from "../commands/can-restart";
import { clients } from "../commands/clients";
import { config } from "../commands/config";
import { find } from "../commands/find";
import { holder } from "../commands/holder";
import { holds } from "../commands/holds";
import { importAudit } from "../commands/import-audit";
import { list } from "../commands/list";
import { bootstrap, drain, nodes, undrain } from "../commands/nodes";
import { nodesMoved } from "../commands/nodes-moved";
import { password } from "../commands/password";
import { forceExpire, revoke } from "../commands/removal";
import { requestRelease } from "../commands/request-release";
import { rules } from "../commands/rules";
import { run } from "../commands/run";
import { show } from "../commands/show";
import { stats } from "../commands/stats";
import { backup, restore } from "../commands/store";
import { trace } from "../commands/trace";
import { undo } from "../commands/undo";
import { watch } from "../commands/watch";
import { why } from "../commands/why";

/** Every subcommand, in the order of the help. */
export const COMMANDS: Readonly<Record<string, Command | LocalCommand>> = {
  list,
  why,
  show,
  find,
  watch,
  holds,
  holder,
  stats,
  clients,
  trace,
  acquire,
  extend,
  release,
  "request-release": requestRelease,
  revoke,
  undo,
  "force-expire": forceExpire,
  run,
  rules,
  nodes,
  "can-restart": canRestart,
  drain,
  undrain,
  bootstrap,
  backup,
  restore,
  "import-audit": importAudit,
  "nodes-moved": nodesMoved,
  config,
  password,
};
