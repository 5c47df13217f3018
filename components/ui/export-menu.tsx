import { Download } from "lucide-react";
import { DropdownMenu } from "radix-ui";
import { type ReactNode, useState } from "react";
import { toast } from "sonner";
import { describeError, type ExportedFile } from "@/lib/web";
import { Button } from "./button";
import { MENU_ITEM, MenuContent } from "./menu";

const REVOKE_AFTER_MS = 10_000;

type Props<Format extends string> = {
  /** What each format offers, such as `{ csv: "for spreadsheets" }`. */
  readonly formats: Readonly<Record<Format, string>>;
  readonly createFile: (format: Format) => ExportedFile | Promise<ExportedFile>;
  readonly isEmpty?: boolean;
  readonly size?: "small" | "medium";
  /** Shown above the formats. */
  readonly children?: ReactNode;
};

/** Creates a file in the chosen format, and saves it. A failure is shown as a toast. */
export function ExportMenu<Format extends string>(props: Props<Format>): ReactNode {
  const { formats, createFile, isEmpty = false, size = "medium", children } = props;
  const [isOpen, setIsOpen] = useState(false);
  const [isWorking, setIsWorking] = useState(false);
  const save = async (format: Format): Promise<void> => {
    // Radix does not report a close that `isWorking` causes, so the menu would open again afterwards.
    setIsOpen(false);
    setIsWorking(true);
    try {
      download(await createFile(format));
    } catch (cause) {
      toast.error(`Export failed. ${describeError(cause)}`);
    }
    setIsWorking(false);
  };
  const nothing = isEmpty ? "nothing to export" : null;
  const disabledReason = isWorking ? "export in progress" : nothing;
  return (
    <DropdownMenu.Root
      modal={false}
      open={isOpen && disabledReason === null}
      onOpenChange={(next) => setIsOpen(next && disabledReason === null)}
    >
      <DropdownMenu.Trigger asChild>
        <Button size={size} disabledReason={disabledReason}>
          <Download aria-hidden className="size-4" />
          {isWorking ? "Exporting…" : "Export"}
        </Button>
      </DropdownMenu.Trigger>
      <MenuContent>
        {children}
        {(Object.keys(formats) as Format[]).map((format) => (
          <DropdownMenu.Item key={format} onSelect={() => void save(format)} className={MENU_ITEM}>
            <span className="w-11 font-semibold">{format.toUpperCase()}</span>
            <span className="text-[13px] text-mute">{formats[format]}</span>
          </DropdownMenu.Item>
        ))}
      </MenuContent>
    </DropdownMenu.Root>
  );
}

function download({ name, type, text }: ExportedFile): void {
  const url = URL.createObjectURL(new Blob([text], { type }));
  const link = document.createElement("a");
  link.href = url;
  link.download = name;
  link.click();
  // Some browsers read the URL only after `click` has returned.
  setTimeout(() => URL.revokeObjectURL(url), REVOKE_AFTER_MS);
}
