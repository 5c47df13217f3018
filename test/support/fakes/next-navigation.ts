import { vi } from "vitest";

// In component tests `next/navigation` is this file: outside Next its hooks throw.

/** The page that is open, and what was navigated to. `clearBrowser` resets it. */
export const navigation = { path: "/", push: vi.fn<(href: string) => void>() };

const router = { push: (href: string) => navigation.push(href) };

export const useRouter = () => router;
export const usePathname = () => navigation.path;
export const useSearchParams = () => new URLSearchParams(window.location.search);
