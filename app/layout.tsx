import type { Metadata } from "next";
import { headers } from "next/headers";
import type { ReactNode } from "react";
import { Providers } from "@/components/layout/providers";
import { Shell } from "@/components/layout/shell";
import { clustersOfPages, getCliProgram, mayConnect, personOfPage } from "@/lib/server";
// Bundled fonts with tabular digits, so that countdowns do not change the width of a row.
import "@fontsource-variable/inter/wght.css";
import "@fontsource/jetbrains-mono/400.css";
import "@fontsource/jetbrains-mono/600.css";
import "./globals.css";

/** Of all pages: one from the build would not know the path of the proxy. */
export const dynamic = "force-dynamic";

export const metadata: Metadata = {
  title: { default: "Redlock Console", template: "%s · Redlock Console" },
  description: "Monitor and manage Redis distributed locks.",
};

export default async function RootLayout({ children }: { readonly children: ReactNode }) {
  // Set by lib/server/http/security-headers.ts.
  const nonce = (await headers()).get("x-nonce") ?? "";
  return (
    // next-themes sets the theme on <html> before React hydrates, which would cause a warning.
    <html lang="en" suppressHydrationWarning>
      <body>
        <Providers
          nonce={nonce}
          cliProgram={getCliProgram()}
          clusters={await clustersOfPages()}
          mayConnect={await mayConnect()}
        >
          <Shell user={await personOfPage()}>{children}</Shell>
        </Providers>
      </body>
    </html>
  );
}
