import { type ReactNode, useEffect, useRef, useState } from "react";
import { findKeyReading, type KeyValue, type LockDetail, listValueGaps, redisCliCommand } from "@/lib/contract";
import {
  endsHold,
  findHoldChange,
  readKeyValue,
  rememberValueRead,
  useCluster,
  useForbiddenReason,
  useHoldChange,
  useIsSessionOver,
  useMe,
  useValueReads,
} from "@/lib/web";
import { useClusters } from "../../clusters/clusters-context";
import { openConnectionDialog } from "../../clusters/connection-dialog";
import { Button } from "../../ui/button";
import { ClockTime } from "../../ui/clock-time";
import { CopyButton } from "../../ui/copy-button";
import { Problem } from "../../ui/states";
import { Hint } from "../../ui/tooltip";
import { useAct } from "../../ui/use-act";
import { HOLD_CHANGES, OutdatedValue } from "../outdated-value";
import { isBusyLock } from "./keep-height";

const HOW_TO_TURN_ON =
  "To see values here, restart the console with --show-values or REDLOCK_SHOW_VALUES=1. For a connection that was saved in the browser, an admin without restrictions selects Show values in its form. Admins can then read every key that matches the key patterns.";

type Props = { readonly lock: LockDetail };

/** Reads the key's value on request, or else offers the command that does. */
export function ShowValue({ lock }: Props): ReactNode {
  const cluster = useCluster().data;
  const me = useMe();
  const { current, mayConnect } = useClusters();
  const isPermitted = useForbiddenReason("admin", lock.resource) === null;
  if (cluster === undefined || me === undefined) return null;
  if (isPermitted && cluster.showsValues) return <ValueButton key={me.name} lock={lock} />;
  const reading = findKeyReading(lock);
  const node = cluster.nodes.find(({ id }) => id === reading?.node);
  if (reading === undefined || node === undefined) return null;
  return (
    <>
      {isPermitted && mayConnect && current?.isDemo === false ? (
        <Button look="link" onClick={() => openConnectionDialog(current.id)}>
          Turn on values…
        </Button>
      ) : (
        <Hint
          text={isPermitted ? HOW_TO_TURN_ON : "Only an admin with permission for this key can see its value here."}
        >
          <span className="underline decoration-dotted underline-offset-4">
            {isPermitted ? "Turn on values" : "Value hidden"}
          </span>
        </Hint>
      )}
      <Command text={redisCliCommand(node, lock.resource, reading)} />
    </>
  );
}

function ValueButton({ lock }: Props): ReactNode {
  // Not in the shared cache of answers, so that the value is gone when it is hidden.
  const [answer, setAnswer] = useState<{ readonly value: KeyValue; readonly hold: LockDetail } | null>(null);
  const { isBusy, problem, act } = useAct();
  const lastRead = useValueReads().find(({ id }) => id === lock.id);
  const change = useHoldChange(lastRead, lock);
  const isSessionOver = useIsSessionOver();
  if (answer !== null && (isSessionOver || endsHold(findHoldChange(answer.hold, lock)))) setAnswer(null);
  useEffect(() => {
    if (answer !== null && answer.value.values.length > 0)
      rememberValueRead({ id: lock.id, readAt: answer.value.readAt, hold: answer.hold, isOutdated: false });
  }, [answer, lock.id]);
  const latest = useRef(lock);
  useEffect(() => {
    latest.current = lock;
  });
  const read = async (): Promise<string | null> => {
    const { value, lockAfter } = await readKeyValue(lock.id);
    // The value belongs to the hold on the page only if a later reading still finds that hold.
    const found = [lockAfter, latest.current].map((later) => findHoldChange(lock, later)).find(endsHold);
    if (found !== undefined) return `${HOLD_CHANGES[found]} while the value was being read, so it is not shown.`;
    setAnswer({ value, hold: lock });
    return null;
  };
  return (
    <>
      {(answer !== null || findKeyReading(lock) !== undefined || isBusyLock(lock)) && (
        <Button
          look="link"
          disabledReason={isBusy ? "in progress" : null}
          onClick={() => (answer ? setAnswer(null) : act(read))}
        >
          {answer ? "Hide value" : "Show value"}
        </Button>
      )}
      <div aria-live="polite" className="min-w-0 basis-full empty:hidden">
        <Problem text={problem} />
        {lastRead && change && (
          <p>
            <OutdatedValue change={change} read={lastRead} />
          </p>
        )}
        {answer && <Values reading={answer.value} />}
      </div>
    </>
  );
}

function Values({ reading }: { readonly reading: KeyValue }): ReactNode {
  return (
    <section aria-label="Stored value" className="grid grid-cols-1 gap-2 text-[13px]">
      {reading.values.map(({ nodes, type, lines, notes }) => (
        <div key={nodes.join()} data-wide={lines.length > 1 || undefined}>
          <p className="text-mute">
            On {nodes.join(", ")} ({type}), read at <ClockTime at={reading.readAt} />
          </p>
          <div className="whitespace-pre-wrap rounded-lg bg-track px-3 py-2 font-mono text-ink empty:hidden">
            {lines.map(({ field, text, comment }, index) => (
              // biome-ignore lint/suspicious/noArrayIndexKey: lines can be equal, and never move
              <div key={index}>
                {field !== null && <b className="font-semibold">{field}: </b>}
                {text}
                {comment !== null && <i className="font-sans text-mute"> {comment}</i>}
              </div>
            ))}
          </div>
          <Notes of={notes} />
        </div>
      ))}
      <Notes of={listValueGaps(reading)} />
    </section>
  );
}

function Notes({ of }: { readonly of: readonly string[] }): ReactNode {
  return of.map((note) => (
    <p key={note} className="text-mute">
      {note}
    </p>
  ));
}

function Command({ text }: { readonly text: string }): ReactNode {
  const [isOpen, setIsOpen] = useState(false);
  return (
    <>
      <Button look="link" onClick={() => setIsOpen(!isOpen)}>
        {isOpen ? "Hide command" : "Read with redis-cli"}
      </Button>
      {isOpen && (
        <div data-wide className="min-w-0 basis-full text-[13px]">
          <div className="flex items-start gap-2 rounded-lg bg-track px-3 py-2">
            <code className="min-w-0 flex-1">{text}</code>
            <CopyButton text={text} what="command that reads the value" />
          </div>
        </div>
      )}
    </>
  );
}
