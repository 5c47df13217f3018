import { usePathname, useRouter } from "next/navigation";
import { type ReactNode, useEffect, useState } from "react";
import {
  type CommandList,
  countTracedNodes,
  describeEmptyTrace,
  describeHolderSearch,
  describeNodeCommands,
  describeRefused,
  describeTracedNodes,
  getLockPath,
  hasInvalidCommands,
  hasWaiterCount,
  type LockDetail,
  listOtherRising,
  NO_COMMANDS,
  readTraceAnswer,
  resourceIdOf,
  type Trace,
} from "@/lib/contract";
import { change, formatDuration, Store, useCluster, useIsSessionOver, useRunningTrace, useStore } from "@/lib/web";
import { IdentityNote } from "../../clients/client-identity";
import { NodeText } from "../../nodes/node-text";
import { RisingCounters } from "../../nodes/rising-counters";
import { Badge } from "../../ui/badge";
import { Choice } from "../../ui/choice";
import { TimeAgo } from "../../ui/clock-time";
import { Link } from "../../ui/link";
import { closeOverlay, openOverlay } from "../../ui/overlay";
import { Paged } from "../../ui/paged";
import { ResourceName } from "../../ui/resource-name";
import { Cell, ColumnHead, Table } from "../../ui/table";
import type { MenuAction } from "../action-menu";
import { useBlockedReason } from "../use-blocked-reason";
import { CommandTable } from "./command-table";
import { JoinedTable } from "./joined-table";
import { Answer } from "./trace-answer";
import { TraceDialog } from "./trace-dialog";
import { TraceLanes } from "./trace-lanes";

const ROLE_TONES = { holder: "ok", waiter: "risk", other: "plain" } as const;

/** The response to the trace that this page started. Only it can have values, so it goes with the page or the session. */
const ownTrace = new Store<{ readonly id: string; readonly trace: Trace } | null>(() => null);

/** The trace that the lock's page started, unless a later one has replaced it. */
export function useOwnTrace({ id, trace: last }: LockDetail): Trace | null {
  const own = useStore(ownTrace, null);
  useEffect(() => () => ownTrace.set(null), []);
  const isSessionOver = useIsSessionOver();
  useEffect(() => {
    if (isSessionOver && own !== null) ownTrace.set(null);
  }, [isSessionOver, own]);
  if (own?.id !== id) return null;
  return last && last.at - last.durationMs > own.trace.startedAt + own.trace.durationMs ? null : own.trace;
}

export function useTraceAction(lock: LockDetail): MenuAction {
  const blocked = useBlockedReason(lock.resource, "admin");
  return { label: "Trace", disabledReason: blocked, open: () => openOverlay(<LockTraceDialog lock={lock} />) };
}

function LockTraceDialog({ lock: { id, resource, traceMs } }: { readonly lock: LockDetail }): ReactNode {
  const mayShowValues = useCluster().data?.showsValues === true;
  const [isChosen, setChosen] = useState(false);
  const [router, path] = [useRouter(), usePathname()];
  const values = mayShowValues && isChosen && { showValues: true };
  return (
    <TraceDialog
      title={
        <>
          Trace <ResourceName name={resource} />
        </>
      }
      description="Shows which clients ask which nodes for this lock, and who gets it."
      hint="A holder appears only if it sends a command during the trace."
      resource={resource}
      suggestedMs={traceMs}
      options={
        mayShowValues && (
          <Choice
            label="Show values"
            hint="They appear once the trace ends, until you leave this page. Otherwise each value is a letter."
            isChosen={isChosen}
            onChange={setChosen}
          />
        )
      }
      run={async ({ body, ...request }) => {
        const sent = { params: { id }, body: { ...body, ...values }, ...request };
        const trace = await change("POST /locks/{id}/trace", sent, id);
        ownTrace.set({ id, trace });
        closeOverlay();
        if (path.endsWith(getLockPath(id))) window.scrollTo({ top: 0 });
        else router.push(getLockPath(id));
        return trace;
      }}
      progress={<RunningCommands />}
    />
  );
}

function RunningCommands(): ReactNode {
  const trace = useRunningTrace();
  if (!trace?.commands.length && !trace?.joined?.clients.length)
    return <p className="text-mute">Commands appear here as they arrive.</p>;
  return (
    <>
      <Answer of={readTraceAnswer(trace)} />
      <TracedCommands trace={trace} startedAt={trace.startedAt} />
    </>
  );
}

type CommandsProps = {
  readonly trace: CommandList & Pick<Trace, "joined" | "answer" | "server"> & { readonly node?: string };
  readonly startedAt: number;
  readonly children?: ReactNode;
};

/** The timeline and the table of clients. One node's commands and connections follow, folded if several were traced. */
function TracedCommands({ trace, startedAt, children }: CommandsProps): ReactNode {
  const { joined, commands } = trace;
  const details = trace.answer?.details ?? [];
  const nodeCount = joined?.nodes.length ?? 1;
  const hasTable = joined !== undefined && joined.clients.length > 0;
  const isFolded = countTracedNodes(trace) > 1;
  const ofNode = (
    <>
      {commands.length > 0 && <CommandTable list={trace} startedAt={startedAt} isOneOfSeveral={nodeCount > 1} />}
      {children}
    </>
  );
  return (
    <>
      {hasTable && joined.timeline !== undefined && joined.timeline.lanes.length > 0 && (
        <TraceLanes timeline={joined.timeline} startedAt={startedAt} isOneServer={nodeCount === 1} />
      )}
      {hasTable && (
        <JoinedTable trace={joined} startedAt={startedAt} hasFinding={readTraceAnswer(trace).summary === null} />
      )}
      {!isFolded && ofNode}
      {isFolded && commands.length > 0 && (
        <Folded
          label={describeNodeCommands(trace.server ?? trace.node)}
          startsOpen={!hasTable || hasInvalidCommands(trace)}
        >
          {ofNode}
        </Folded>
      )}
      {details.length > 0 && (
        <Folded label="Details">
          {details.map((text) => (
            <IdentityNote key={text} text={text} />
          ))}
        </Folded>
      )}
    </>
  );
}

type FoldedProps = { readonly label: string; readonly startsOpen?: boolean; readonly children: ReactNode };

function Folded({ label, startsOpen = false, children }: FoldedProps): ReactNode {
  const [isToggledOpen, setToggledOpen] = useState<boolean | null>(null);
  const isOpen = isToggledOpen ?? startsOpen;
  return (
    <details open={isOpen} onToggle={({ currentTarget }) => setToggledOpen(currentTarget.open)}>
      <summary className="min-h-6 cursor-pointer text-mute">
        <NodeText>{label}</NodeText>
      </summary>
      {isOpen && <div className="mt-3 grid grid-cols-[minmax(0,1fr)] gap-3">{children}</div>}
    </details>
  );
}

/** The result of the trace that this page started. @param children shown if a longer trace may see more */
export function OwnTrace({ trace, children }: { readonly trace: Trace; readonly children: ReactNode }): ReactNode {
  const { clients, commands, joined, startedAt, durationMs, otherTraffic } = trace;
  const answer = readTraceAnswer(trace);
  const isEmpty = clients.length === 0 && !joined?.clients.length;
  return (
    <>
      <Answer of={isEmpty ? { ...answer, summary: null } : answer}>
        {isEmpty && <OtherTraffic trace={trace} />}
        <p className="text-[13px] text-mute">
          <NodeText>{describeTracedNodes(trace)}</NodeText> Ended <TimeAgo at={startedAt + durationMs} />.
        </p>
      </Answer>
      <RisingCounters rising={listOtherRising(trace)} />
      <TracedCommands trace={trace} startedAt={startedAt}>
        {clients.length > 0 && <Connections clients={clients} />}
      </TracedCommands>
      {isEmpty && commands.length === 0 && !otherTraffic?.similarKeys.length && children}
    </>
  );
}

function OtherTraffic({ trace }: { readonly trace: Trace }): ReactNode {
  return (
    <>
      <p>{describeEmptyTrace(trace)}</p>
      {trace.otherTraffic?.similarKeys.map((name) => (
        <Link
          key={name}
          href={getLockPath(resourceIdOf(name))}
          prefetch={false}
          className="wrap-anywhere font-semibold underline underline-offset-4"
        >
          <ResourceName name={name} />
        </Link>
      ))}
    </>
  );
}

/** A trace without an answer has its conclusions above, with the advice. */
export function LastTrace({ trace }: { readonly trace: NonNullable<LockDetail["trace"]> }): ReactNode {
  const { at, durationMs, waiters, clients, commands = [], omittedCommands = 0, valueAtStart = null } = trace;
  const { joined, answer } = trace;
  const holders = clients?.filter(({ role }) => role === "holder") ?? [];
  // For one connection, the advice has the command.
  const search = answer === undefined && holders.length > 1 ? describeHolderSearch(holders) : null;
  const node = joined?.nodes.find(({ traced }) => traced !== "no")?.node;
  const period = node ? describeTracedNodes({ node, durationMs, joined }) : `Traced for ${formatDuration(durationMs)}.`;
  return (
    <>
      <Answer of={answer ?? { findings: [], summary: null, warnings: [], details: [] }}>
        <p className="text-[13px] text-mute">
          <NodeText>{period}</NodeText> Ended <TimeAgo at={at} />
          {answer === undefined && hasWaiterCount(trace) && `: ${describeRefused(waiters)}`}.
        </p>
      </Answer>
      {search !== null && <IdentityNote text={search} />}
      <TracedCommands trace={{ commands, omittedCommands, valueAtStart, joined, answer }} startedAt={at - durationMs}>
        {clients === null
          ? commands.length === 0 && (
              <p className="text-mute">
                Commands and addresses are shown to operators, by the console that ran the trace, until it restarts.
              </p>
            )
          : (clients.length > 0 || commands.length === 0) && <Connections clients={clients} />}
      </TracedCommands>
    </>
  );
}

function Connections({ clients }: Pick<Trace, "clients">) {
  if (clients.length === 0) return <p>{NO_COMMANDS}</p>;
  return (
    <Paged items={clients} what="connections">
      {(page) => (
        <Table caption="Connections that used the lock">
          <thead>
            <tr>
              <ColumnHead>Role</ColumnHead>
              <ColumnHead>Address and name</ColumnHead>
              <ColumnHead>Commands</ColumnHead>
            </tr>
          </thead>
          <tbody>
            {page.map(({ address, name, role, commands }) => (
              <tr key={`${address} ${role}`} className="border-line border-b last:border-b-0">
                <Cell>
                  <Badge tone={ROLE_TONES[role]}>{role}</Badge>
                </Cell>
                <Cell isWrapping className="wrap-anywhere">
                  <code>{address}</code> <span className="text-mute">{name}</span>
                </Cell>
                <Cell>{commands.toLocaleString("en-US")}</Cell>
              </tr>
            ))}
          </tbody>
        </Table>
      )}
    </Paged>
  );
}
