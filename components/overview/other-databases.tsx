import { type ReactNode, useState } from "react";
import { type Cluster, countOf, type OtherDatabases } from "@/lib/contract";
import { belowProxy, sampleOtherDatabases, submitConnection, useForbiddenReason, withCluster } from "@/lib/web";
import { Button } from "../ui/button";
import { CopyButton } from "../ui/copy-button";
import { ResourceName } from "../ui/resource-name";
import { Problem } from "../ui/states";
import { useAct } from "../ui/use-act";
import { listWarnings } from "./unread-notice";

const GROUPS_SHOWN = 5;

type Database = OtherDatabases["databases"][number];

/** Names the other databases that have keys. Most servers have some, so this is no warning. */
export function OtherDatabasesNotice({ cluster }: { readonly cluster: Cluster }): ReactNode {
  const [answer, setAnswer] = useState<OtherDatabases | null>(null);
  const { isBusy, problem, act } = useAct();
  const blocked = useForbiddenReason("operator") ?? (isBusy ? "sampling" : null);
  const note = cluster.reading.problems.find(({ kind }) => kind === "other_database");
  if (note === undefined) return null;
  return (
    <section aria-label="Other databases" className="wrap-anywhere grid gap-2">
      <div className="flex flex-wrap items-center gap-x-3 gap-y-1 text-[13px] text-mute">
        {!listWarnings(cluster).includes(note) && <p>{note.message}</p>}
        <Button
          size="small"
          title="Read-only. Values are not shown."
          disabledReason={blocked}
          onClick={() => act(async () => setAnswer(await sampleOtherDatabases()))}
        >
          Sample other databases
        </Button>
        <span role="status">
          {isBusy ? "Sampling…" : answer && `Sampled ${countOf(answer.databases.length, "database")}`}
        </span>
      </div>
      <Problem text={problem ?? (answer?.problems.join("; ") || null)} />
      {answer?.databases.map((each) => (
        <SampledDatabase key={each.database} {...each} />
      ))}
    </section>
  );
}

function SampledDatabase({ database, keys, complete, groups, offer }: Database): ReactNode {
  return (
    <div className="grid justify-items-start gap-1.5 rounded-xl border border-line bg-panel px-4 py-3">
      <p>
        <b className="font-semibold">Database {database}</b>
        <span className="text-mute">
          {" "}
          · {countOf(keys, "key")}
          {!complete && ", not all examined"}
        </span>
      </p>
      {groups.length === 0 && (
        <p className="text-mute">No locks in this sample. A lock has a key only while it is held.</p>
      )}
      {groups.slice(0, GROUPS_SHOWN).map(({ type, pattern, certainty, label }) => (
        <p key={`${type} ${pattern}`}>
          <ResourceName name={pattern} />{" "}
          <span className="text-[13px] text-mute">
            {certainty === "confirmed" ? "Confirmed locks" : "May be locks"}
            {label !== null && ` · ${label}`}
          </span>
        </p>
      ))}
      {groups.length > GROUPS_SHOWN && <p className="text-mute">and {groups.length - GROUPS_SHOWN} more</p>}
      <DatabaseOffer path="/" database={database} offer={offer} />
    </div>
  );
}

type OfferProps = Pick<Database, "database" | "offer"> & {
  /** The page to open in that database. */
  readonly path: string;
};

/** The button or setting with which the console reads another database. */
export function DatabaseOffer({ database, offer, path }: OfferProps): ReactNode {
  const { isBusy, problem, act } = useAct();
  const open = (cluster: string): void => window.location.assign(belowProxy(withCluster(path, cluster)));
  if (offer.kind === "monitored") return <Button onClick={() => open(offer.cluster)}>Open {offer.cluster}</Button>;
  if (offer.kind === "setting")
    return (
      <>
        <p className="text-mute">
          To monitor it instead, restart with this setting. To monitor both, list each in <code>REDLOCK_CLUSTERS</code>.
        </p>
        <div className="flex items-center gap-2 rounded-lg bg-track px-3 py-2">
          <code>{offer.line}</code>
          <CopyButton text={offer.line} what="setting" />
        </div>
      </>
    );
  const connect = async (): Promise<unknown> => {
    const { isSaved, findings } = await submitConnection({ ...offer.body, allowUnreachable: true });
    return isSaved
      ? open(offer.body.id)
      : findings.flatMap(({ level, text }) => (level === "error" ? text : [])).join(" ");
  };
  return (
    <>
      <Button
        title={`Saves the connection ${offer.body.id}, with the same credentials.`}
        disabledReason={isBusy ? "connecting" : null}
        onClick={() => act(connect)}
      >
        Connect database {database}
      </Button>
      <Problem text={problem} />
    </>
  );
}
