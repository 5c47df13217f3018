import { type ReactNode, useState } from "react";
import { type ClientSummary, isImpliedIntent } from "@/lib/contract";
import { Button } from "../ui/button";
import { Cell } from "../ui/table";
import { Hint, Unknown } from "../ui/tooltip";
import { ClientIdentity, ProcessLink } from "./client-identity";
import { countUnreleased, type Service, STATUSES, sumOf } from "./client-list";
import { BlockedClients, NodeCounts, StatusBadge, StatusSince } from "./client-status";

/** Processes that a service shows at first, so that a large one does not push the others off the screen. */
const FIRST_ROWS = 3;
const MORE_ROWS = 50;

/** The totals of a service and its processes. A service with one process is one row. */
export function ServiceRows({ service: { name, clients } }: { readonly service: Service }) {
  const [limit, setLimit] = useState(FIRST_ROWS);
  const isGroup = clients.length > 1;
  const hidden = clients.length - limit;
  return (
    <tbody className="border-line border-b last:border-b-0">
      {isGroup && (
        <Row clients={clients} status={<StatusCounts clients={clients} />}>
          <bdi className="wrap-anywhere font-semibold">{name}</bdi>{" "}
          <span className="whitespace-nowrap text-mute">{clients.length.toLocaleString("en-US")} processes</span>
        </Row>
      )}
      {clients.slice(0, limit).map((client) => (
        <Row key={client.id} clients={[client]} status={<ProcessStatus client={client} />} isNested={isGroup}>
          {isGroup ? <ProcessLink client={client} /> : <ClientIdentity client={client} />}
        </Row>
      ))}
      {clients.length > FIRST_ROWS && (
        <tr>
          <td className="pb-1.5 pl-4">
            <Button look="quiet" size="small" onClick={() => setLimit(hidden > 0 ? limit + MORE_ROWS : FIRST_ROWS)}>
              {hidden > 0 ? `Show ${Math.min(hidden, MORE_ROWS)} more` : "Show fewer"}
              <span className="sr-only"> of {name}</span>
            </Button>
          </td>
        </tr>
      )}
    </tbody>
  );
}

function StatusCounts({ clients }: Pick<Service, "clients">) {
  return STATUSES.map((status) => {
    const own = clients.filter((client) => client.status === status);
    if (own.length === 0) return null;
    return <StatusBadge key={status} status={status} holds={sumOf(own, countUnreleased)} count={own.length} />;
  });
}

function ProcessStatus({ client }: { readonly client: ClientSummary }) {
  const unreleased = countUnreleased(client);
  return (
    <>
      <StatusBadge status={client.status} holds={unreleased} /> <BlockedClients names={client.blocks} />
      {client.statusReason !== null && <Hint label="About this status" text={client.statusReason} />}
      {client.holds > 0 && unreleased === 0 && !isImpliedIntent("expire", client) ? (
        <span className="text-[13px] text-mute">left to expire on purpose</span>
      ) : (
        client.status !== "responsive" && (
          <span className="max-md:hidden">
            <StatusSince at={client.statusSince} />
          </span>
        )
      )}
    </>
  );
}

type RowProps = Pick<Service, "clients"> & {
  readonly status: ReactNode;
  readonly isNested?: boolean;
  readonly children: ReactNode;
};

/** On a phone, the status moves into the first cell. */
function Row({ clients, status, isNested = false, children }: RowProps) {
  const holds = sumOf(clients, (client) => client.holds);
  const waits = sumOf(clients, (client) => client.waits);
  const areWaitsKnown = waits > 0 || clients.some((client) => client.status === "responsive");
  const badges = <div className="flex flex-wrap items-center gap-x-2 gap-y-1">{status}</div>;
  const countLook = (count: number) => (count === 0 ? "text-mute" : isNested ? undefined : "font-semibold");
  return (
    <tr className={isNested ? "text-[13px] *:py-1 hover:bg-hover" : "hover:bg-hover"}>
      <Cell isWrapping className={isNested ? "pl-7" : undefined}>
        {children}
        <div className="mt-1 md:hidden">
          {badges}
          {clients.some(({ hasOtherNodes }) => hasOtherNodes) && (
            <>
              Nodes: <NodeCounts clients={clients} />
            </>
          )}
        </div>
      </Cell>
      <Cell isWrapping className="max-md:hidden">
        {badges}
      </Cell>
      <Cell isWrapping className="max-md:hidden">
        <NodeCounts clients={clients} />
      </Cell>
      <Cell className={countLook(holds)}>{holds.toLocaleString("en-US")}</Cell>
      <Cell className={countLook(waits)}>
        {areWaitsKnown ? waits.toLocaleString("en-US") : <Unknown reason="No response from the client" />}
      </Cell>
    </tr>
  );
}
