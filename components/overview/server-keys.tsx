import { type ReactNode, useState } from "react";
import { type Cluster, countOf, getLockPath, resourceIdOf } from "@/lib/contract";
import { useForbiddenReason, useKeySample } from "@/lib/web";
import { Button } from "../ui/button";
import { Link } from "../ui/link";
import { PanelLink } from "../ui/panel";
import { ResourceName } from "../ui/resource-name";
import { Problem } from "../ui/states";
import { pickSampledNames } from "./sampled-names";

/** One step of a scan reads this many keys, which is cheap enough to repeat. */
const LIVE_KEYS_MAX = 250;
/** A sample of a larger server would miss most keys, so it is taken only on request. */
const UNASKED_KEYS_MAX = 2000;

type Props = {
  readonly cluster: Cluster;
  /** The embedded nodes are unused, so any keys may be the console's own. */
  readonly isFirstRun: boolean;
};

/** For an Overview without locks: how many keys there are, and a few to open. */
export function ServerKeys({ cluster, isFirstRun }: Props): ReactNode {
  const counts = cluster.nodes.flatMap(({ state, keys }) => (state === "down" ? [] : (keys ?? [])));
  const keys = Math.max(0, ...counts);
  const maySample = useForbiddenReason("operator") === null && keys > 0;
  const [wasAsked, setWasAsked] = useState(false);
  const isSampled = maySample && (wasAsked || keys <= UNASKED_KEYS_MAX);
  const sample = useKeySample(isSampled ? (keys <= LIVE_KEYS_MAX ? "live" : "once") : "off");
  const names = pickSampledNames(sample.data?.groups ?? []);
  const hasOnlyHelperKeys = keys > 0 && keys <= LIVE_KEYS_MAX && sample.data?.groups.length === 0;
  if (counts.length === 0 || (isFirstRun && names.length === 0)) return null;
  return (
    <section
      aria-label="Keys"
      className="grid justify-items-start gap-2 rounded-xl border border-line bg-panel px-4 py-3"
    >
      <p>
        <b className="font-semibold">
          {cluster.nodes.length === 1 ? "The server has" : `The reachable nodes have${keys > 0 ? " up to" : ""}`}{" "}
          {countOf(keys, "key")} in this database.
        </b>{" "}
        <span className="text-mute">
          {keys === 0 || hasOnlyHelperKeys
            ? "A lock has a key only while it is held."
            : "A lock with a plain name and value may not be recognized."}
          {hasOnlyHelperKeys && " A lock library may leave helper keys, such as the marker of the restart guard."}
        </span>
      </p>
      {names.length > 0 && (
        <ul aria-label="Sampled keys" className="flex flex-wrap gap-x-5 gap-y-2">
          {names.map((name) => (
            <li key={name} className="line-clamp-2">
              <Link href={getLockPath(resourceIdOf(name))} prefetch={false} className="underline underline-offset-4">
                <ResourceName name={name} />
              </Link>
            </li>
          ))}
        </ul>
      )}
      {sample.kind === "failed" && <Problem text={sample.error.message} />}
      {keys > 0 && (
        <p className="flex flex-wrap items-center gap-x-4 gap-y-1 text-[13px] text-mute">
          {maySample && !isSampled && (
            <Button size="small" onClick={() => setWasAsked(true)}>
              Show some names
            </Button>
          )}
          {isSampled && sample.kind === "loading" && "Sampling…"}
          {sample.kind === "ready" && names.length === 0 && "The sample has no name to suggest."}
          <PanelLink href="/locks">Search by exact name</PanelLink>
        </p>
      )}
    </section>
  );
}
