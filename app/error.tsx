"use client";

import { Button } from "@/components/ui/button";

type Props = { readonly error: Error & { readonly digest?: string }; readonly retry: () => void };

export default function PageError({ error, retry }: Props) {
  return (
    <div role="alert" className="grid justify-items-start gap-2 rounded-xl border border-bad bg-bad-soft p-6">
      <h1 className="font-semibold text-[20px] text-bad">Page error</h1>
      <p>
        The console could not display this page. This error does not affect your locks.
        {error.digest !== undefined && ` Search the console log for error ID ${error.digest}.`}
      </p>
      <Button onClick={retry}>Try again</Button>
    </div>
  );
}
