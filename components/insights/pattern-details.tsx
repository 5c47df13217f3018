import type { ReactNode } from "react";
import { OTHER_PATTERNS, type PatternStats } from "@/lib/contract";
import { useRules } from "@/lib/web";
import { Facts } from "../locks/detail/facts";
import { AddRuleButton, EditRuleButton } from "../rules/rule-buttons";
import { toRulePattern } from "../rules/rule-form";
import { RuleSettings } from "../rules/rule-settings";
import { ClockTime } from "../ui/clock-time";
import { Link } from "../ui/link";
import { Panel, PanelLink, PanelWaiting } from "../ui/panel";
import { ResourceName } from "../ui/resource-name";
import { Duration } from "../ui/time-left";
import { Unknown } from "../ui/tooltip";
import { HoldTimes } from "./hold-times";
import { type Example, getHoldPath } from "./paths";
import { getPatternFacts, HolderTime } from "./pattern-facts";

/** One pattern: its hold times, holders, rule, and holds worth opening. */
export function PatternDetails({ stats }: { readonly stats: PatternStats }): ReactNode {
  const { "Most time held by": _, ...facts } = getPatternFacts(stats);
  const { pattern, holders, expired, examples, holdMs } = stats;
  const locksPath = `/locks?${new URLSearchParams({ family: pattern })}`;
  return (
    <div className="grid grid-cols-1 gap-3 md:grid-cols-2">
      <Panel title="Hold time against TTL">
        <div className="grid gap-x-6 gap-y-2 sm:grid-cols-[minmax(0,1fr)_15rem]">
          <HoldTimes stats={stats} isLarge />
          <Facts facts={facts} />
        </div>
      </Panel>
      <div className="grid min-w-0 grid-cols-1 gap-3">
        <Panel
          title="Holders by time held"
          aside={pattern !== OTHER_PATTERNS && <PanelLink href={locksPath}>Current locks</PanelLink>}
        >
          {holders.length === 0 && <Unknown reason="Most of the time has no known holder" />}
          <ol>
            {holders.map((holder) => (
              <li key={holder.name}>
                <HolderTime holder={holder} />
              </li>
            ))}
          </ol>
        </Panel>
        {pattern !== OTHER_PATTERNS && <PatternRule pattern={toRulePattern(pattern)} />}
      </div>
      {examples !== undefined && (
        <>
          {/* The median also counts holds that were not recorded one by one. */}
          <Examples
            title="Longest recorded holds"
            examples={examples.longest.filter(({ heldMs }) => heldMs >= (holdMs.p50 ?? 0))}
            none="None recorded above the median"
          />
          {/* These include holds whose acquire was not observed. */}
          <Examples
            isLowerBound
            title="Expired holds"
            examples={examples.expired}
            none={expired === 0 ? "None" : "None recorded"}
          />
        </>
      )}
    </div>
  );
}

function PatternRule({ pattern }: { readonly pattern: string }): ReactNode {
  const state = useRules();
  const rule = state.data?.rules.find((each) => each.pattern === pattern);
  return (
    <Panel
      title="Rule"
      aside={state.data && (rule ? <EditRuleButton rule={rule} /> : <AddRuleButton pattern={pattern} />)}
    >
      {state.kind !== "ready" ? (
        <PanelWaiting state={state} what="rule" />
      ) : (
        <div className="flex flex-wrap items-center gap-x-3 gap-y-1">
          {rule ? <RuleSettings rule={rule} /> : <p className="text-mute">This family has no rule of its own.</p>}
        </div>
      )}
    </Panel>
  );
}

type ExamplesProps = {
  readonly title: string;
  readonly examples: readonly Example[];
  readonly none: string;
  readonly isLowerBound?: boolean;
};

function Examples({ title, examples, none, isLowerBound }: ExamplesProps): ReactNode {
  return (
    <Panel title={title}>
      {examples.length === 0 && <p className="text-mute">{none}</p>}
      <ol className="divide-y divide-line">
        {examples.map((example) => (
          <li key={`${example.id} ${example.startedAt}`}>
            <Link
              href={getHoldPath(example)}
              prefetch={false}
              className="flex items-baseline gap-x-3 py-1 hover:bg-hover"
            >
              <span className="mr-auto line-clamp-2 text-accent">
                <ResourceName name={example.resource} />
              </span>{" "}
              <span className="text-[13px] text-mute">
                <ClockTime at={example.startedAt} />
              </span>{" "}
              <span className="min-w-14 shrink-0 text-right tabular-nums">
                <Duration ms={example.heldMs} isLowerBound={isLowerBound} />
              </span>
            </Link>
          </li>
        ))}
      </ol>
    </Panel>
  );
}
