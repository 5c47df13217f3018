import type { ReactNode } from "react";
import { countOf, type ListFilter } from "@/lib/contract";
import { exportLocks } from "@/lib/web";
import { ExportMenu } from "../../ui/export-menu";
import { MenuLabel } from "../../ui/menu";

const FORMATS = { csv: "for spreadsheets", json: "with per-node state" };

/** Saves the `total` locks that match the filter. The file contains holder IDs, never tokens. */
export function LocksExport({ total, filter }: { readonly filter: ListFilter; readonly total: number }): ReactNode {
  return (
    <ExportMenu formats={FORMATS} createFile={(format) => exportLocks(filter, format)} isEmpty={total === 0}>
      <MenuLabel>{countOf(total, "matching row")}</MenuLabel>
    </ExportMenu>
  );
}
