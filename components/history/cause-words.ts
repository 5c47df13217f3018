import {
  ArrowLeftRight,
  Clock,
  Eraser,
  Gavel,
  type LucideIcon,
  MemoryStick,
  Power,
  Scissors,
  Split,
  TimerOff,
  Trash2,
} from "lucide-react";
import type { DoubleHolder } from "@/lib/contract";

export const CAUSE_LOOKS: Readonly<
  Record<DoubleHolder["cause"]["kind"], { readonly icon: LucideIcon; readonly word: string }>
> = {
  forced: { icon: Gavel, word: "operator action" },
  restarted: { icon: Power, word: "restarted empty" },
  flushed: { icon: Eraser, word: "flushed" },
  clock: { icon: Clock, word: "clock jump" },
  shortened: { icon: Scissors, word: "TTL shortened" },
  failover: { icon: ArrowLeftRight, word: "failover" },
  evicted: { icon: MemoryStick, word: "evicted" },
  deleted: { icon: Trash2, word: "deleted by another client" },
  different_masters: { icon: Split, word: "different lists of masters" },
  outlasted_ttl: { icon: TimerOff, word: "work outlasted the TTL" },
};

type Fate = DoubleHolder["nodes"][number]["fate"];

export const FATE_WORDS: Readonly<Record<Fate, string>> = {
  kept: "present",
  released: "deleted",
  expired: "expired",
  silent: "node down",
  forced: "removed by an operator",
  restarted: "lost in a restart",
  flushed: "flushed",
  clock: "expired early",
  shortened: "TTL shortened",
  failover: "lost in a failover",
  evicted: "evicted",
  deleted: "deleted by another client",
};
