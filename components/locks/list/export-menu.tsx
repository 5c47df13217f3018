import { Download } from "lucide-react";
import { DropdownMenu } from "radix-ui";
import { useState } from "react";
import { countOf, type ListFilter } from "@/lib/contract";
import { type ExportFormat, exportLocks } from "@/lib/web";
import { Button } from "../../ui/button";
import { useDownload } from "../../ui/download";
import { MENU_ITEM, MenuContent, MenuLabel } from "../../ui/menu";

const FORMATS: readonly { readonly format: ExportFormat; readonly label: string; readonly hint: string }[] = [
  { format: "csv", label: "CSV", hint: "for spreadsheets" },
  { format: "json", label: "JSON", hint: "with per-node state" },
];

type Props = {
  readonly filter: ListFilter;
  /** Number of locks that match the filter. */
  readonly total: number;
};

/** Saves all locks that match the filter. The file contains holder IDs, never tokens. */
export function ExportMenu({ total, filter }: Props) {
  const [isOpen, setIsOpen] = useState(false);
  const { isWorking, save } = useDownload();
  const start = (format: ExportFormat): void => {
    // Radix does not report a close that `isWorking` causes, so the menu would open again afterwards.
    setIsOpen(false);
    save(exportLocks(filter, format));
  };
  const nothing = total === 0 ? "nothing to export" : null;
  const disabledReason = isWorking ? "export in progress" : nothing;
  return (
    <DropdownMenu.Root
      modal={false}
      open={isOpen && disabledReason === null}
      onOpenChange={(next) => setIsOpen(next && disabledReason === null)}
    >
      <DropdownMenu.Trigger asChild>
        <Button disabledReason={disabledReason}>
          <Download aria-hidden className="size-4" />
          {isWorking ? "Exporting…" : "Export"}
        </Button>
      </DropdownMenu.Trigger>
      <MenuContent>
        <MenuLabel>{countOf(total, "matching row")}</MenuLabel>
        {FORMATS.map(({ format, label, hint }) => (
          <DropdownMenu.Item key={format} onSelect={() => start(format)} className={MENU_ITEM}>
            <span className="w-11 font-semibold">{label}</span>
            <span className="text-[13px] text-mute">{hint}</span>
          </DropdownMenu.Item>
        ))}
      </MenuContent>
    </DropdownMenu.Root>
  );
}
