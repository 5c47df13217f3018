import { Database, User } from "lucide-react";
import type { CSSProperties, ReactNode } from "react";
import { labClientName } from "@/lib/contract";
import { clientColour } from "../client-colour";
import { linkWords } from "../scene/scene-links";
import styles from "./diagram.module.css";
import type { Diagram, DiagramClient, DiagramNode, Label } from "./model";
import { type Wire, Wires } from "./wires";

/** With more clients, their row wraps on a phone. */
const NARROW_CLIENTS_MAX = 4;
/** Longer node names go above the disc, characters. */
const DISC_NAME_MAX = 6;

/** The node or client that is chosen, by its ID. */
export type DiagramChoice = { readonly id: string | undefined; readonly onChoose: (id: string) => void };

type Props = {
  readonly diagram: Diagram;
  /** Makes the nodes buttons, each marked with its number key. */
  readonly onNode?: ((node: string, isPause: boolean) => void) | undefined;
  readonly nodeHint?: string | undefined;
  readonly renderAction?: (client: string) => ReactNode;
  readonly choice?: DiagramChoice | undefined;
};

/** Nodes, clients and protected resources in three rows. */
export function QuorumDiagram({ diagram, onNode, nodeHint, renderAction, choice }: Props): ReactNode {
  const { nodes, clients, resources, quorum } = diagram;
  const votes = clients.flatMap((client) =>
    nodes.flatMap((node): Wire[] => {
      const kind =
        (node.isCutOff ? "cut" : null) ??
        client.links.find((link) => link.node === node.id)?.look ??
        client.votes.find((vote) => vote.node === node.id)?.tone ??
        (node.key?.client === client.id ? "token" : null);
      if (kind === null) return [];
      const id = `${client.id} ${node.id}`;
      return [{ id, kind, top: centre(node, nodes), bottom: centre(client, clients), style: tint(client.id) }];
    }),
  );
  const accesses = resources.flatMap((resource) =>
    clients.flatMap((client): Wire[] => {
      const kind = resource.accesses.find((access) => access.client === client.id)?.kind;
      if (kind === undefined) return [];
      const id = `${client.id} ${resource.name}`;
      return [{ id, kind, top: centre(client, clients), bottom: centre(resource, resources), style: tint(client.id) }];
    }),
  );
  return (
    <figure
      aria-label="Lock diagram"
      className={styles.diagram}
      data-crowded={clients.length > NARROW_CLIENTS_MAX || undefined}
      data-large={renderAction !== undefined || undefined}
      style={{ "--nodes": nodes.length } as CSSProperties}
    >
      <div className={styles.cluster}>
        {quorum !== null && (
          <Tally lock={diagram.lock} nodes={nodes.filter(({ isUnused }) => !isUnused)} quorum={quorum} />
        )}
        <ul aria-label="Nodes" className={styles.nodes}>
          {nodes.map((node, index) => (
            <li key={node.id}>
              <Notes notes={node.notes} />
              {node.name.length > DISC_NAME_MAX && <b className="wrap-anywhere">{node.name}</b>}
              <Disc node={node} digit={index + 1} onNode={onNode} nodeHint={nodeHint} choice={choice} />
            </li>
          ))}
        </ul>
      </div>
      <Wires wires={votes} markAt={0.13} />
      <ul aria-label="Clients" className={styles.row}>
        {clients.map((client) => (
          <Client key={client.id} client={client} action={renderAction?.(client.id)} choice={choice} />
        ))}
      </ul>
      <Wires wires={accesses} markAt={0.78} />
      <ul aria-label="Protected resources" className={styles.row}>
        {resources.map(({ name, status, notes }) => (
          <li key={name} className={styles.resource} data-state={status.tone}>
            <p className={styles.name}>
              <Database aria-hidden size="1em" /> {name}
            </p>
            <Status label={status} />
            <Notes notes={notes} />
          </li>
        ))}
      </ul>
    </figure>
  );
}

function centre<Item>(item: Item, row: readonly Item[]): number {
  return (100 * (row.indexOf(item) + 0.5)) / row.length;
}

function tint(client: string | null): CSSProperties {
  return { "--client": clientColour(client) } as CSSProperties;
}

/** Counts each token separately: different tokens do not add up to a quorum. */
function Tally({ lock, nodes, quorum }: Pick<Diagram, "lock" | "nodes"> & { readonly quorum: number }): ReactNode {
  const keys = nodes.flatMap(({ state, key }) => (state === "up" && key !== null ? [key] : []));
  const tokens = [...new Map(keys.map((key) => [key.token, key])).values()]
    .map((key) => ({ ...key, count: keys.filter(({ token }) => token === key.token).length }))
    .sort((a, b) => b.count - a.count);
  const up = nodes.filter(({ state }) => state === "up").length;
  return (
    <p className={styles.quorum} data-tone={up < quorum ? "bad" : undefined}>
      {lock !== undefined && <b>Lock: {lock}</b>}{" "}
      <span>
        {up} of {nodes.length} up
      </span>{" "}
      <span>{up < quorum ? `No quorum: ${quorum} needed` : `Quorum: ${quorum}`}</span>{" "}
      <b>{tokens.map(({ owner, count }) => `${owner}: ${count} of ${nodes.length}`).join(", ")}</b>
    </p>
  );
}

type DiscProps = Omit<Props, "diagram" | "renderAction"> & { readonly node: DiagramNode; readonly digit: number };

function Disc({ node, digit, onNode, nodeHint, choice }: DiscProps): ReactNode {
  const { id, name, state, status, key } = node;
  const isHolding = state === "up" && key !== null;
  const [first, second] = isHolding ? [key.owner, key.ttl] : [status, key?.owner];
  const look = { className: styles.disc, style: tint(key?.client ?? null), "data-state": isHolding ? "token" : state };
  const content = (
    <>
      {name.length <= DISC_NAME_MAX && (
        <strong title={id} data-long={name.length > 3 || undefined}>
          {name}
        </strong>
      )}{" "}
      <b data-long={first.length > 7 || undefined}>{first}</b> <span>{second}</span>
      {renderChoice(choice, id, `Node ${name}`)}
    </>
  );
  if (onNode === undefined) return <div {...look}>{content}</div>;
  return (
    <button
      type="button"
      {...look}
      aria-label={`Node ${name}: ${first} ${second ?? ""}`.trim()}
      aria-keyshortcuts={digit <= 9 ? String(digit) : undefined}
      title={nodeHint}
      onClick={(event) => onNode(id, event.shiftKey)}
    >
      {content}
    </button>
  );
}

function renderChoice(choice: Props["choice"], id: string, label: string): ReactNode {
  const state = { "aria-label": label, "aria-pressed": id === choice?.id };
  return choice && <button type="button" {...state} className={styles.choice} onClick={() => choice.onChoose(id)} />;
}

type ClientProps = Pick<Props, "choice"> & { readonly client: DiagramClient; readonly action: ReactNode };

function Client({ client, action, choice }: ClientProps): ReactNode {
  const { id, process, status, notes, links, votes, validityShare } = client;
  const faults: Label[] = links.length === 0 ? [] : [{ text: `Links: ${linkWords(links)}`, tone: "risk" }];
  const replies = votes.filter(({ tone }) => tone !== "asked").map(({ node, kind }) => `${node} ${kind}`);
  return (
    <li aria-label={labClientName(id)} className={styles.client} style={tint(id)} data-state={process}>
      <div>
        <p className={styles.name}>
          <User aria-hidden size="1em" /> {labClientName(id)} {process !== "up" && <em>{process}</em>}
        </p>
        <Status label={status} />
        <Notes notes={[...notes, ...faults]} />
        {replies.length > 0 && <p className="sr-only">Votes: {replies.join(", ")}</p>}
      </div>
      {action ?? renderChoice(choice, id, labClientName(id))}
      <i aria-hidden className={styles.validity} style={{ transform: `scaleX(${validityShare})` }} />
    </li>
  );
}

function Status({ label: { text, tone, title } }: { readonly label: Label }): ReactNode {
  return (
    <p className={styles.status} data-tone={tone} title={title}>
      {text}
    </p>
  );
}

function Notes({ notes }: { readonly notes: readonly Label[] }): ReactNode {
  return (
    <p className={styles.notes}>
      {notes.map(({ text, tone, title, figure }) => (
        <span key={text} data-tone={tone} title={title}>
          {figure !== undefined && <b>{figure}</b>} {text}{" "}
        </span>
      ))}
    </p>
  );
}
