import { type LockDetail, type Reading, readableKey } from "@/lib/contract";
import { formatRoundTrip, type Timed, useCluster, useForbiddenReason } from "@/lib/web";
import { CopyButton } from "../../ui/copy-button";
import { Cell, ColumnHead, Table } from "../../ui/table";
import { TextWithDurations, TimeLeft } from "../../ui/time-left";
import { useIsNarrow } from "../../ui/use-media";
import { getPipFill, Pip, tokensOf } from "../pips";
import { redisCliCommand } from "./redis-cli";

type Props = { readonly lock: Timed<LockDetail> };

const READING_WORDS = { token: "locked", free: "free", unknown: "unknown", foreign: "foreign key" } as const;

export function NodeMatrix({ lock }: Props) {
  const isNarrow = useIsNarrow();
  const tokens = tokensOf(lock.nodes, lock.holder?.fingerprint ?? null);
  const pipOf = (reading: Reading) => (
    <Pip fill={getPipFill(lock)} reading={reading} rank={tokens.indexOf(reading.fingerprint ?? "")} />
  );
  if (isNarrow) {
    return (
      <ul className="divide-y divide-line">
        {lock.nodes.map((reading) => (
          <li key={reading.node} className="grid py-1.5">
            <span className="flex items-center flex-wrap gap-x-2">
              <b>{reading.node}</b> {pipOf(reading)} {READING_WORDS[reading.reading]}
              {reading.fingerprint !== null && <Token reading={reading} />}
              <span className="ml-auto flex items-center gap-1">
                {(reading.reading === "token" || reading.reading === "foreign") && (
                  <Remaining reading={reading} takenAt={lock.takenAt} />
                )}
                <RedisCli lock={lock} reading={reading} />
              </span>
            </span>
            <span className="text-[13px] text-mute">
              Can acquire: <Obstacle lock={lock} node={reading.node} />
              {reading.roundTripMs !== null && ` · ${formatRoundTrip(reading.roundTripMs)}`}
            </span>
          </li>
        ))}
      </ul>
    );
  }
  return (
    <div className="-mx-2.5 relative overflow-x-auto text-[13px] [&_:is(td,th)]:py-1">
      <Table isWideOnly caption={`Per-node state of ${readableKey(lock.resource)}`}>
        <thead>
          <tr>
            {["Node", "State", "Token", "Type", "TTL", "Latency", "Can acquire"].map((name) => (
              <ColumnHead key={name}>{name}</ColumnHead>
            ))}
            <ColumnHead>
              <span className="sr-only">redis-cli command</span>
            </ColumnHead>
          </tr>
        </thead>
        <tbody>
          {lock.nodes.map((reading) => (
            <tr key={reading.node} className="border-line border-b last:border-b-0">
              <th scope="row" className="px-2.5 py-2 text-left font-semibold">
                {reading.node}
              </th>
              <Cell>
                <span className="inline-flex items-center gap-2">
                  {pipOf(reading)} {READING_WORDS[reading.reading]}
                  {reading.quarantined && <span className="text-unk">· quarantined</span>}
                  {reading.notCounted && <span className="text-unk">· not counted: {reading.notCounted}</span>}
                </span>
              </Cell>
              <Cell>
                <Token reading={reading} />
              </Cell>
              <Cell>{reading.type ?? "–"}</Cell>
              <Cell>
                <Remaining reading={reading} takenAt={lock.takenAt} />
              </Cell>
              <Cell>{formatRoundTrip(reading.roundTripMs)}</Cell>
              <Cell isWrapping>
                <Obstacle lock={lock} node={reading.node} />
              </Cell>
              <Cell>
                <RedisCli lock={lock} reading={reading} />
              </Cell>
            </tr>
          ))}
        </tbody>
      </Table>
    </div>
  );
}

function Token({ reading }: { readonly reading: Reading }) {
  return reading.fingerprint === null ? <span>–</span> : <code>{reading.fingerprint}</code>;
}

function Remaining({ reading, takenAt }: { readonly reading: Reading; readonly takenAt: number | null }) {
  if (reading.reading === "free") return <span className="text-mute">–</span>;
  if (reading.reading === "unknown") return <span className="text-unk">unknown</span>;
  return <TimeLeft remainingMs={reading.remainingMs} takenAt={takenAt} never="no TTL" over="expired" />;
}

type ObstacleProps = { readonly lock: Timed<LockDetail>; readonly node: string };

function Obstacle({ lock, node }: ObstacleProps) {
  const obstacle = lock.obstacles.find((one) => one.node === node);
  if (obstacle === undefined) return <span className="text-mute">–</span>;
  const { canAcquire, reason, freeInMs } = obstacle;
  const own = lock.nodes.find((reading) => reading.node === node);
  // If only the key is in the way, the table already shows its remaining time.
  const isLater = freeInMs !== null && freeInMs > (own?.remainingMs ?? 0);
  if (canAcquire === null) return <span className="text-unk">{reason}</span>;
  if (canAcquire) return <b className="text-ok">Yes</b>;
  return (
    <span>
      <b className="text-ink">No.</b> <TextWithDurations>{reason}</TextWithDurations>
      {isLater && (
        <>
          {" "}
          Available in <TimeLeft remainingMs={freeInMs} takenAt={lock.takenAt} over="0s" />.
        </>
      )}
    </span>
  );
}

function RedisCli({ lock, reading }: { readonly lock: LockDetail; readonly reading: Reading }) {
  const node = useCluster().data?.nodes.find(({ id }) => id === reading.node);
  // Viewers do not get the arguments for TLS and the login.
  const isForbidden = useForbiddenReason("operator") !== null;
  if (node === undefined || isForbidden) return null;
  return (
    <CopyButton
      text={redisCliCommand(node, lock.resource, reading.type)}
      what={`redis-cli command for node ${reading.node}`}
    >
      <span aria-hidden className="@max-4xl:hidden">
        redis-cli
      </span>
      <span className="sr-only">Copy the redis-cli command for node {reading.node}</span>
    </CopyButton>
  );
}
