"use client";

import type { ReactNode } from "react";
import { BackLink } from "../../ui/back-link";
import { LockView } from "./lock-view";

/** The page of one lock, also if it is free. */
export function LockSection({ id, resource }: { readonly id: string; readonly resource: string }): ReactNode {
  return (
    <div className="grid gap-3">
      <BackLink href="/locks">All locks</BackLink>
      <LockView key={id} id={id} resource={resource} variant="page" />
    </div>
  );
}
