import { type ReactNode, useEffect, useRef, useState } from "react";
import {
  describeOneNodeTrace,
  describeTracedNodes,
  describeTraceScope,
  TRACE_COST,
  TRACE_MS_DEFAULT,
  TRACE_MS_MAX,
  type Trace,
} from "@/lib/contract";
import { describeError, formatDuration, stopRunningTrace, useTraceWarnings } from "@/lib/web";
import { IdentityNote } from "../../clients/client-identity";
import { RisingCounters } from "../../nodes/rising-counters";
import { Button } from "../../ui/button";
import { Choice } from "../../ui/choice";
import { CloseButton, Dialog, DialogActions } from "../../ui/dialog";
import { SelectField } from "../../ui/field";
import { Problem } from "../../ui/states";
import { TimeLeft } from "../../ui/time-left";
import { useAct } from "../../ui/use-act";
import { DatabaseNotice } from "../database-notice";
import { useBlockedReason } from "../use-blocked-reason";

const NOT_STOPPED = "The request reached no running trace. Try again, or cancel to discard the result.";
const DURATIONS_MS = [2000, TRACE_MS_DEFAULT, 15_000, TRACE_MS_MAX];

type Request = {
  readonly body: { durationMs: number; allNodes?: "if_safe" | "always"; acceptMemoryRisk?: boolean };
  readonly extraTimeoutMs: number;
  readonly signal: AbortSignal;
};

type Props<Result> = {
  readonly title: ReactNode;
  readonly description: string;
  /** What the duration must cover. */
  readonly hint: string;
  /** Null for a trace of all keys. */
  readonly resource: string | null;
  readonly suggestedMs?: number | undefined;
  /** Further fields of the form. */
  readonly options?: ReactNode;
  /** Shown while the trace runs. */
  readonly progress?: ReactNode;
  readonly run: (request: Request) => Promise<Result>;
  /** Absent if `run` shows the result elsewhere. */
  readonly children?: (result: Result) => ReactNode;
};

/** States the cost of a trace, runs it and shows its result. */
export function TraceDialog<
  Result extends Pick<Trace, "node" | "server" | "durationMs" | "rising" | "joined"> & {
    readonly notes?: readonly string[];
  },
>(props: Props<Result>): ReactNode {
  const { title, description, hint, resource, suggestedMs = TRACE_MS_DEFAULT, options, run, children } = props;
  const blocked = useBlockedReason(resource, "admin");
  const [durationMs, setDurationMs] = useState(suggestedMs);
  const [startedAt, setStartedAt] = useState<number | null>(null);
  const [trace, setTrace] = useState<Result | null>(null);
  const { isBusy, problem, act } = useAct();
  const [stopProblem, setStopProblem] = useState<string | null>(null);
  const check = useTraceWarnings();
  const warnings =
    check.kind === "failed" ? ["The server's free memory could not be checked."] : (check.data?.warnings ?? []);
  const pending = check.kind === "loading" ? "checking the server's memory" : null;
  const { nodes = [], downNodes = [], obstacle = null } = (resource !== null && check.data) || {};
  const [isForced, setForced] = useState(false);
  const coversAll = nodes.length > 1 && (obstacle === null || isForced);
  const scope = coversAll ? ({ allNodes: isForced ? "always" : "if_safe" } as const) : {};
  const [acceptsRisk, setAcceptsRisk] = useState(false);
  const risk = acceptsRisk && { acceptMemoryRisk: true };
  // Closing the dialog aborts the request, which ends MONITOR.
  const request = useRef<AbortController | null>(null);
  useEffect(() => () => request.current?.abort(), []);
  const start = async (): Promise<void> => {
    request.current = new AbortController();
    setStartedAt(performance.now());
    setStopProblem(null);
    setTrace(
      await run({
        body: { durationMs, ...scope, ...risk },
        extraTimeoutMs: durationMs,
        signal: request.current.signal,
      }),
    );
  };
  const stop = async (): Promise<void> => {
    setStopProblem(await stopRunningTrace().then((isStopped) => (isStopped ? null : NOT_STOPPED), describeError));
  };
  return (
    <Dialog title={title} description={description} isWide={isBusy && resource !== null}>
      <div className="grid grid-cols-[minmax(0,1fr)] gap-3">
        {trace === null && !isBusy && (
          <>
            <DatabaseNotice />
            <p className="rounded-lg bg-risk-soft px-3.5 py-2.5">
              <b className="font-semibold">Cost.</b> {TRACE_COST}
              {coversAll && ` ${describeTraceScope(nodes, downNodes)}`}
            </p>
            {obstacle !== null && (
              <Choice
                label="Trace all nodes anyway"
                hint={describeOneNodeTrace(obstacle)}
                isChosen={isForced}
                onChange={setForced}
              />
            )}
            {warnings.map((warning) => (
              <Problem key={warning} text={warning} />
            ))}
            {warnings.length > 0 && !isForced && (
              <Choice
                label="Accept the memory risk"
                hint="Otherwise a node that is short of memory is not traced, because that could evict locks."
                isChosen={acceptsRisk}
                onChange={setAcceptsRisk}
              />
            )}
            <SelectField
              label="Duration"
              hint={`${hint} Traces are recorded in the audit log.`}
              value={durationMs}
              onChange={(value) => setDurationMs(Number(value))}
              className="max-w-40"
            >
              {[...new Set([...DURATIONS_MS, suggestedMs])]
                .sort((a, b) => a - b)
                .map((ms) => (
                  <option key={ms} value={ms}>
                    {formatDuration(ms)}
                  </option>
                ))}
            </SelectField>
            {options}
          </>
        )}
        <p role="status" className="font-semibold">
          {isBusy && (
            <>
              Tracing: <TimeLeft remainingMs={durationMs} takenAt={startedAt} /> left
            </>
          )}
          {trace !== null && describeTracedNodes(trace)}
        </p>
        {isBusy && props.progress}
        <RisingCounters rising={trace?.rising} />
        {trace !== null && children?.(trace)}
        {trace?.notes?.map((note) => (
          <IdentityNote key={note} text={note} />
        ))}
        <Problem text={isBusy ? stopProblem : problem} />
      </div>
      <DialogActions>
        <CloseButton>{trace === null ? "Cancel" : "Done"}</CloseButton>
        {isBusy ? (
          <Button look="primary" onClick={stop}>
            Stop
          </Button>
        ) : trace === null ? (
          <Button look="primary" disabledReason={blocked ?? pending} onClick={() => act(start)}>
            {warnings.length > 0 ? "Start trace anyway" : "Start trace"}
          </Button>
        ) : (
          <Button onClick={() => setTrace(null)}>Trace again…</Button>
        )}
      </DialogActions>
    </Dialog>
  );
}
