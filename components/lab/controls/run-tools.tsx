import { Download } from "lucide-react";
import type { LabRun, LabScenario } from "@/lib/contract";
import { Button } from "../../ui/button";
import { CopyButton } from "../../ui/copy-button";
import { download } from "../../ui/download";
import { recordFile, timelineFile } from "./lab-export";

export function RunTools({ run, scenario }: { readonly run: LabRun; readonly scenario: LabScenario }) {
  return (
    <div className="mt-4 flex flex-wrap items-center gap-2">
      <Button size="small" onClick={() => download(recordFile(run))}>
        <Download aria-hidden className="size-3.5" />
        Export JSON
      </Button>
      <Button size="small" onClick={() => download(timelineFile(run, scenario))}>
        <Download aria-hidden className="size-3.5" />
        Export SVG
      </Button>
      <CopyButton text={() => window.location.href} what="link">
        Copy link
      </CopyButton>
    </div>
  );
}
