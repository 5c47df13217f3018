import { ZoomIn, ZoomOut } from "lucide-react";
import type { ReactNode } from "react";
import { Button } from "../ui/button";
import { Segments } from "../ui/segments";
import { type RangeName, type TimeRange, zoomed } from "./range";
import { useRange } from "./use-range";

export { TimeForm } from "../ui/time-form";

export function ZoomButtons({ range, minMs }: { readonly range: TimeRange; readonly minMs?: number }): ReactNode {
  const { at, chooseOwn } = useRange();
  return [
    { label: "Zoom in", icon: ZoomIn, factor: 0.25 },
    { label: "Zoom out", icon: ZoomOut, factor: 4 },
  ].map(({ label, icon: Icon, factor }) => (
    <Button
      key={label}
      size="small"
      aria-label={label}
      title={label}
      onClick={() => chooseOwn(zoomed(range, at, factor, minMs))}
    >
      <Icon aria-hidden className="size-4" />
    </Button>
  ));
}

/** @param labels of the ranges to offer; `auto` is the page's default */
export function RangeButtons({ labels }: { readonly labels: Partial<Record<RangeName | "auto", string>> }): ReactNode {
  const { name, choose } = useRange();
  // A link from another page may name the range that is the default here.
  const chosen = name === labels.auto ? "auto" : name;
  return <Segments legend="Range" labels={labels} chosen={chosen} onChoose={choose} />;
}
