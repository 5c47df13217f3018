import { FlaskConical, Play, Plug, ServerOff, Square } from "lucide-react";
import type { ReactNode } from "react";
import type { Cluster } from "@/lib/contract";
import { change, useForbiddenReason } from "@/lib/web";

import { useClusters } from "../clusters/clusters-context";
import { openConnectionDialog } from "../clusters/connection-dialog";
import { Button } from "../ui/button";
import { Link } from "../ui/link";
import { Problem } from "../ui/states";
import { useAct } from "../ui/use-act";

type Props = { readonly cluster: Cluster; readonly isProminent?: boolean };

/** Starts and stops the demonstration clients on the embedded nodes. */
export function DemonstrationButton({ cluster, isProminent = false }: Props) {
  const { available, running } = cluster.demonstration;
  const { isBusy, problem, act } = useAct();
  const forbidden = useForbiddenReason("admin");
  if (!available) return null;
  const reason = isBusy ? "in progress" : cluster.readOnly ? "this console is read-only" : forbidden;
  const toggle = async () => {
    await change("POST /demonstration", { body: { running: !running } });
  };
  return (
    <div className="flex flex-wrap items-center gap-3">
      <Problem text={problem} />
      <Button look={isProminent ? "primary" : "plain"} disabledReason={reason} onClick={() => act(toggle)}>
        {running ? <Square aria-hidden className="size-4" /> : <Play aria-hidden className="size-4" />}
        {running ? "Stop demonstration" : "Start demonstration clients"}
      </Button>
    </div>
  );
}

/** Shown on the embedded nodes until they have had a lock. */
export function DemonstrationInvitation({ cluster }: { readonly cluster: Cluster }) {
  const { mayConnect } = useClusters();
  return (
    <section
      aria-labelledby="invitation"
      className="@container grid gap-5 rounded-xl border border-line bg-panel px-5 py-5 sm:px-6"
    >
      <h2 id="invitation" className="font-semibold text-[18px] tracking-tight">
        No locks yet
      </h2>
      <ul className="grid gap-x-8 gap-y-5 @2xl:grid-cols-2">
        <Way title="Try the demonstration" action={<DemonstrationButton cluster={cluster} isProminent={!mayConnect} />}>
          {cluster.n} embedded Redis nodes are running. Of the demonstration clients, one crashes, one hangs and one
          outlasts its TTL. This page shows what to do about each.
        </Way>
        {mayConnect && (
          <Way
            title="See your own locks"
            action={
              <Button onClick={() => openConnectionDialog()}>
                <Plug aria-hidden className="size-4" />
                Connect your Redis
              </Button>
            }
          >
            Paste the address of one server, or of several masters. Your applications keep their lock library.
          </Way>
        )}
      </ul>
      <ul className="grid gap-x-8 gap-y-4 border-line border-t pt-4 @2xl:grid-cols-2">
        <Step icon={<ServerOff />} title="Test the quorum">
          Open <StepLink href="/nodes">Nodes</StepLink> and acquire a lock. Stop two nodes, then a third, and watch its
          votes.
        </Step>
        <Step icon={<FlaskConical />} title="Run a failure scenario">
          The <StepLink href="/lab">Lab</StepLink> reproduces known failures on separate nodes.
        </Step>
      </ul>
    </section>
  );
}

type WayProps = { readonly title: string; readonly action: ReactNode; readonly children: ReactNode };

function Way({ title, action, children }: WayProps): ReactNode {
  return (
    <li className="flex flex-col items-start gap-1 rounded-xl border border-accent px-4 py-4">
      <h3 className="font-semibold text-[16px]">{title}</h3>
      <p className="mb-2 flex-1">{children}</p>
      {action}
    </li>
  );
}

type StepProps = { readonly icon: ReactNode; readonly title: string; readonly children: ReactNode };

function Step({ icon, title, children }: StepProps) {
  return (
    <li className="grid grid-cols-[auto_minmax(0,1fr)] gap-x-3">
      <span aria-hidden className="pt-0.5 text-mute [&_svg]:size-5">
        {icon}
      </span>
      <div>
        <h3 className="font-semibold">{title}</h3>
        <p>{children}</p>
      </div>
    </li>
  );
}

function StepLink({ href, children }: { readonly href: string; readonly children: ReactNode }) {
  return (
    <Link href={href} className="font-semibold text-accent underline underline-offset-4">
      {children}
    </Link>
  );
}
