import { CircleCheck, CircleHelp, CircleSlash } from "lucide-react";
import { type DiscoveryAnswer, type Rule, readableKey } from "@/lib/contract";
import { useRules } from "@/lib/web";
import { EditRuleButton, MarkButtons } from "../rules/rule-buttons";
import { RULE_LABELS } from "../rules/rule-form";
import { ResourceName } from "../ui/resource-name";
import { Cell, ColumnHead, Table } from "../ui/table";

type Props = {
  readonly groups: DiscoveryAnswer["groups"];
  /** REDLOCK_KEY_PATTERNS is not set, so a column that says which groups are read is not needed. */
  readonly isEverythingRead: boolean;
};

/** On a narrow screen a row is a card: its cells stand below each other. */
const CELL = "align-top max-md:block max-md:w-auto max-md:p-0";

export function KeyGroups({ groups, isEverythingRead }: Props) {
  const rules = useRules().data?.rules ?? [];
  return (
    <Table caption="Key groups">
      <thead className="max-md:sr-only">
        <tr>
          <ColumnHead>Keys</ColumnHead>
          <ColumnHead>Classification</ColumnHead>
          <ColumnHead>Evidence</ColumnHead>
          <ColumnHead>Rule</ColumnHead>
          {!isEverythingRead && <ColumnHead>Monitored</ColumnHead>}
        </tr>
      </thead>
      <tbody>
        {groups.map((group) => (
          <tr
            key={`${group.type} ${group.pattern}`}
            className="border-line border-b align-top last:border-b-0 max-md:grid max-md:gap-1.5 max-md:py-3"
          >
            <Cell isWrapping className={`w-2/5 ${CELL}`}>
              <GroupName group={group} />
              <GroupNumbers group={group} />
            </Cell>
            <Cell isWrapping className={`max-md:order-first ${CELL}`}>
              <LooksLike group={group} />
            </Cell>
            <Cell isWrapping className={CELL}>
              <Why group={group} />
            </Cell>
            <Cell isWrapping className={CELL}>
              <GroupRule group={group} rules={rules} />
            </Cell>
            {!isEverythingRead && (
              <Cell className={CELL}>
                <span className="text-mute md:hidden">Monitored: </span>
                <Covered group={group} />
              </Cell>
            )}
          </tr>
        ))}
      </tbody>
    </Table>
  );
}

type Group = DiscoveryAnswer["groups"][number];
type CellProps = { readonly group: Group };

const LOOKS = {
  confirmed: { icon: CircleCheck, word: "Confirmed locks", color: "text-ok" },
  possible: { icon: CircleHelp, word: "Possible locks", color: "text-mute" },
  no: { icon: CircleSlash, word: "Not locks", color: "text-mute" },
} as const;

function GroupName({ group: { pattern, examples } }: CellProps) {
  const isOneKey = examples.length === 1 && examples[0] === pattern;
  return (
    <div className="min-w-0">
      <p title={readableKey(pattern)} className="line-clamp-3 break-all font-mono font-semibold">
        <ResourceName name={pattern} />
      </p>
      {!isOneKey && (
        <p className="line-clamp-3 text-[13px] text-mute">
          Examples: <span className="break-all font-mono">{examples.map(readableKey).join(", ")}</span>
        </p>
      )}
    </div>
  );
}

function GroupNumbers({ group: { keys, type, expiring, nodes } }: CellProps) {
  const expiry = expiring === 0 ? "no TTL" : expiring === keys ? "with TTL" : `${expiring} with TTL`;
  return (
    <p className="text-[13px] text-mute">
      {keys.toLocaleString("en-US")} {keys === 1 ? "key" : "keys"} · {type}, {expiry} ·{" "}
      {nodes.length === 1 ? "node" : "nodes"} {nodes.join(", ")}
    </p>
  );
}

function LooksLike({ group: { certainty, looksLikeLock, label, rule } }: CellProps) {
  // As in the list: a lock can be confirmed while its library is a guess.
  const unconfirmed = looksLikeLock === "no" ? "no" : "possible";
  const {
    icon: Icon,
    word,
    color,
  } = LOOKS[certainty === "confirmed" && looksLikeLock !== "no" ? "confirmed" : unconfirmed];
  return (
    <div>
      <p className={`flex items-center gap-1.5 whitespace-nowrap font-semibold ${color}`}>
        <Icon aria-hidden className="size-4 shrink-0" />
        {word}
      </p>
      {/* Without a rule, the evidence names the library. */}
      {label !== null && rule != null && <p className="text-[13px] text-mute">{label}</p>}
    </div>
  );
}

function Why({ group: { why } }: CellProps) {
  return (
    <ul className="grid gap-0.5">
      {why.map((reason) => (
        <li key={reason}>{reason}</li>
      ))}
    </ul>
  );
}

/** How many keys of the group match the current REDLOCK_KEY_PATTERNS. */
function Covered({ group: { covered, keys } }: CellProps) {
  if (covered === 0) return <span className="text-mute">no</span>;
  return covered === keys ? "yes" : `${covered.toLocaleString("en-US")} of ${keys.toLocaleString("en-US")}`;
}

function GroupRule({ group, rules }: CellProps & { readonly rules: readonly Rule[] }) {
  // The sample may be older than the rules.
  const own = rules.find(({ pattern }) => pattern === group.pattern);
  const rule = own ?? rules.find(({ pattern }) => pattern === group.rule?.pattern);
  return (
    <div className="grid justify-items-start gap-1">
      {rule !== undefined && (
        <p>
          <ResourceName name={rule.pattern} />: {RULE_LABELS[rule.kind]}
        </p>
      )}
      {own === undefined ? <MarkButtons pattern={group.pattern} /> : <EditRuleButton rule={own} />}
    </div>
  );
}
