import { Info } from "lucide-react";
import { getLockPath, type HolderClient } from "@/lib/contract";
import { Link } from "../ui/link";
import { ResourceName } from "../ui/resource-name";

type Identity = Pick<HolderClient, "id" | "name" | "host" | "pid">;

const LINK = "wrap-anywhere inline-block leading-6 text-accent underline-offset-4 hover:underline";

export function formatProcess({ host, pid }: Identity): string {
  return `${host}, PID\u00a0${pid}`;
}

export function ClientLink({ client }: { readonly client: Identity }) {
  return (
    <Link href={`/clients/${encodeURIComponent(client.id)}`} prefetch={false} className={`${LINK} font-semibold`}>
      <bdi>{client.name}</bdi>
    </Link>
  );
}

/** For a list that already names the service. */
export function ProcessLink({ client }: { readonly client: Identity }) {
  return (
    <Link href={`/clients/${encodeURIComponent(client.id)}`} prefetch={false} className={LINK}>
      <bdi className="sr-only">{client.name} on</bdi> <bdi>{formatProcess(client)}</bdi>
    </Link>
  );
}

/** Name, host and PID, with a link to the client's page. */
export function ClientIdentity({ client }: { readonly client: Identity }) {
  return (
    <span className="wrap-anywhere min-w-0">
      <ClientLink client={client} /> <bdi className="font-normal text-mute">on {formatProcess(client)}</bdi>
    </span>
  );
}

export function LockLink({ lock }: { readonly lock: { readonly id: string; readonly resource: string } }) {
  return (
    <Link href={getLockPath(lock.id)} prefetch={false} className={`${LINK} font-mono`}>
      <ResourceName name={lock.resource} />
    </Link>
  );
}

/** What the console cannot find out about clients, and how to grant it. */
export function IdentityNote({ text }: { readonly text: string }) {
  return (
    <p role="note" className="wrap-anywhere flex items-start gap-2 rounded-lg bg-unk-soft px-3 py-2 text-[13px]">
      <Info aria-hidden className="mt-0.5 size-4 shrink-0 text-unk" />
      {text}
    </p>
  );
}
