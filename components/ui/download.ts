import { useState } from "react";
import { toast } from "sonner";
import { describeError, type ExportedFile } from "@/lib/web";

const REVOKE_AFTER_MS = 10_000;

/** Creates a file and saves it. A failure is shown as a toast. */
export function useDownload(): { readonly isWorking: boolean; save(file: Promise<ExportedFile>): void } {
  const [isWorking, setIsWorking] = useState(false);
  const save = (file: Promise<ExportedFile>): void => {
    setIsWorking(true);
    file
      .then(download)
      .catch((cause: unknown) => toast.error(`Export failed. ${describeError(cause)}`))
      .finally(() => setIsWorking(false));
  };
  return { isWorking, save };
}

/** Saves a file that was created in the page. */
export function download({ name, type, text }: ExportedFile): void {
  const url = URL.createObjectURL(new Blob([text], { type }));
  const link = document.createElement("a");
  link.href = url;
  link.download = name;
  link.click();
  // Some browsers read the URL only after `click` has returned.
  setTimeout(() => URL.revokeObjectURL(url), REVOKE_AFTER_MS);
}
