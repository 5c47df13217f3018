import type { AlertList } from "@/lib/contract";
import { Badge } from "../ui/badge";
import { ClockTime } from "../ui/clock-time";
import { Panel } from "../ui/panel";

type Delivery = AlertList["deliveries"][number];

const TONES = { delivered: "plain", waiting: "unk", failed: "alarm" } as const;
const LABELS = { delivered: "Delivered", waiting: "Pending", failed: "Failed" } as const;
const BEGINNINGS = { began: "", ended: "Resolved: ", test: "Test: ", missed: "" } as const;

/** The last messages to webhooks, with their failures. */
export function Messages({ deliveries }: { readonly deliveries: readonly Delivery[] }) {
  if (deliveries.length === 0) return null;
  return (
    <Panel title="Recent deliveries">
      <ul className="divide-y divide-line">
        {deliveries.map(({ id, at, webhook, event, title, state, tries, failure }) => (
          <li key={id} className="flex flex-wrap items-baseline gap-x-3 gap-y-0.5 py-1.5">
            <span className="text-mute">
              <ClockTime at={at} />
            </span>
            <Badge tone={TONES[state]}>{LABELS[state]}</Badge>
            <span className="wrap-anywhere min-w-0">{BEGINNINGS[event] + title}</span>
            <span className="wrap-anywhere text-[13px] text-mute">
              {webhook}
              {failure !== null && ` · ${failure} Attempts: ${tries}`}
            </span>
          </li>
        ))}
      </ul>
    </Panel>
  );
}
