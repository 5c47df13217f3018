import { ArrowRight, Boxes, Cpu, Plug, Plus, ScanSearch, Search, Server } from "lucide-react";
import {
  type ExactKey,
  getLockPath,
  isNameSearch,
  type LockState,
  looksLikeToken,
  mayContainToken,
  readableKey,
  resourceIdOf,
  searchWords,
} from "@/lib/contract";
import {
  belowProxy,
  formatDuration,
  useClients,
  useCluster,
  useExactKey,
  useForbiddenReason,
  useHolderSearch,
  useLocksNamed,
  useSettled,
  withCluster,
} from "@/lib/web";
import { formatProcess } from "../clients/client-identity";
import { searchClients } from "../clients/client-list";
import { usePathFor } from "../clusters/cluster-switch";
import { useClusters } from "../clusters/clusters-context";
import { openConnectionDialog } from "../clusters/connection-dialog";
import { AcquireDialog } from "../locks/acquire/acquire-dialog";
import { KeySearchDialog } from "../locks/key-search";
import { HOLDER_RESULTS_TITLE, HolderDialog } from "../locks/list/holder-results";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { getLockLook } from "../locks/verdicts";
import { nodeLook } from "../nodes/node-looks";
import { useGoTo } from "../ui/link";
import { closeOverlay, openOverlay } from "../ui/overlay";
import { PAGES } from "./navigation";
import { bestByName, fitsEntry, type PaletteEntry, parseActionQuery } from "./palette-entries";
import { useClusterActions, useViewActions } from "./use-palette-actions";
import { buildSearchPath, useLockActionEntries } from "./use-palette-lock-actions";

export interface PaletteGroup {
  readonly title: string;
  readonly entries: readonly PaletteEntry[];
}

const LOCKS_MAX = 8;
const CLIENTS_MAX = 5;

/** Entries that match the query on a page about all clusters, by kind, without empty groups. */
export function useGroupsOfAll(query: string): readonly PaletteGroup[] {
  const groups = [
    { title: "Clusters", entries: useClusterEntries() },
    { title: "Actions", entries: useViewActions() },
  ];
  const { all } = useClusters();
  const action = parseActionQuery(query);
  if (action === null) return fitting(groups, query);
  const entries = all.map(({ id, label }) => ({
    id: `action list ${id}`,
    label: `Force-expire or revoke a lock in ${label}`,
    icon: Boxes,
    run: () =>
      window.location.assign(
        belowProxy(withCluster(buildSearchPath(mayContainToken(action.name) ? "" : action.name), id)),
      ),
  }));
  return [...fitting(groups, query), { title: "Lock actions", entries }];
}

/** Entries that match the query on a page about one cluster. */
export function useGroupsOfCluster(query: string): readonly PaletteGroup[] {
  const goTo = useGoTo();
  const go = (href: string) => () => goTo(href);
  const pages = PAGES.map(({ href, label, icon }) => ({
    id: `page ${href}`,
    label,
    icon,
    words: `page ${href.slice(1)}`,
    run: go(href),
  }));
  const text = parseActionQuery(query)?.name ?? query;
  const found = useHolderSearch(mayContainToken(text) ? text : null).data;
  const isSecret = mayContainToken(text) && !(found !== undefined && isNameSearch(text, found));
  // Requests by name put the text in a URL. So does choosing an entry by name, which `order:<UUID>` still needs.
  const name = isSecret ? "" : query;
  const offeredName = isSecret && searchWords(text).some(looksLikeToken) ? "" : query;
  const named = bestByName(useLocksNamed(name), name).filter((lock) => name !== "" || lock.severity !== null);
  const locks = listLockEntries(isSecret ? (found?.locks ?? []) : named, go);
  const groups = [
    { title: "Actions", entries: [...useClusterActions(), ...useViewActions()] },
    { title: "Nodes", entries: useNodeEntries(go) },
    { title: "Clusters", entries: useClusterEntries() },
  ];
  const clients = useClientEntries(query, go);
  const lockActions = useLockActionEntries(name);
  const exactKey = useExactKey(useSettled(name), named) ?? found?.exactKey;
  const byName = useByNameEntries(offeredName, exactKey, go);
  const keySearch = useKeySearchEntries(offeredName, isSecret);
  return [
    ...fitting([{ title: "Pages", entries: pages }], query),
    { title: query === "" ? "Locks with issues" : "Locks", entries: locks },
    ...fitting(groups, query),
    { title: "Lock actions", entries: lockActions },
    { title: "Clients", entries: clients },
    { title: "By exact name", entries: byName },
    { title: "Key search", entries: keySearch },
    { title: "Holds", entries: isSecret ? [createHolderEntry(text, go)] : [] },
  ].filter(({ entries }) => entries.length > 0);
}

function fitting(groups: readonly PaletteGroup[], query: string): readonly PaletteGroup[] {
  return groups
    .map(({ title, entries }) => ({ title, entries: entries.filter((entry) => fitsEntry(entry, query)) }))
    .filter(({ entries }) => entries.length > 0);
}

type Go = (href: string) => () => void;

function createHolderEntry(text: string, go: Go): PaletteEntry {
  const searchName = (): void => {
    closeOverlay();
    go(buildSearchPath(text))();
  };
  return {
    id: "holder search",
    label: HOLDER_RESULTS_TITLE,
    icon: Search,
    note: "present and recorded holds",
    run: () => openOverlay(<HolderDialog text={text} onSearchName={searchName} />),
  };
}

function listLockEntries(locks: readonly LockState[], go: Go): readonly PaletteEntry[] {
  return locks.slice(0, LOCKS_MAX).map((lock) => {
    const { id, resource } = lock;
    const { icon, word } = getLockLook(lock);
    return { id: `lock ${id}`, label: readableKey(resource), icon, note: word, run: go(getLockPath(id)) };
  });
}

/** Offered when no listed lock matches the name, also in a query such as "unlock geo_bulk:7". */
function useKeySearchEntries(query: string, isSecret: boolean): readonly PaletteEntry[] {
  const text = parseActionQuery(query)?.name ?? query;
  const listed = bestByName(useLocksNamed(isSecret ? "" : text), text);
  const forbidden = useForbiddenReason("operator");
  if (text === "" || listed.length > 0) return [];
  return [
    {
      id: "key search",
      label: `Scan key names for “${readableKey(text)}”`,
      icon: ScanSearch,
      note: "any prefix or database",
      disabledReason: forbidden,
      run: () => openOverlay(<KeySearchDialog text={text} />),
    },
  ];
}

function useClientEntries(query: string, go: Go): readonly PaletteEntry[] {
  const clients = useClients(query !== "").data?.clients ?? [];
  return searchClients(query === "" ? [] : clients, query)
    .slice(0, CLIENTS_MAX)
    .map((client) => ({
      id: `client ${client.id}`,
      label: `${client.name} on ${formatProcess(client)}`,
      icon: Cpu,
      note: client.status,
      run: go(`/clients/${encodeURIComponent(client.id)}`),
    }));
}

function useNodeEntries(go: Go): readonly PaletteEntry[] {
  const nodes = useCluster().data?.nodes ?? [];
  return nodes.map((node) => ({
    id: `node ${node.id}`,
    label: `Node ${node.id}`,
    icon: Server,
    words: node.address,
    note: nodeLook(node).word,
    run: go(`/nodes?node=${encodeURIComponent(node.id)}`),
  }));
}

/** The other clusters, and a new one. */
function useClusterEntries(): readonly PaletteEntry[] {
  const { all, current, mayConnect } = useClusters();
  const pathFor = usePathFor();
  const others = all.filter((cluster) => cluster !== current);
  const entries = others.map(({ id, label, environment }) => ({
    id: `cluster ${id}`,
    label: `Cluster ${label}`,
    icon: Boxes,
    words: id,
    ...(environment !== null && { note: environment }),
    run: () => window.location.assign(pathFor(id)),
  }));
  const connect = {
    id: "connect",
    label: "Connect your Redis",
    icon: Plug,
    words: "add connection server cluster",
    run: () => openConnectionDialog(),
  };
  return mayConnect ? [...entries, connect] : entries;
}

function describeKey({ remainingMs }: ExactKey): string {
  return `key exists, ${remainingMs === null ? "no TTL" : `TTL ${formatDuration(remainingMs)}`}`;
}

/** Entries for the query itself: the page of the lock with this name, also if it is free, and the search. */
function useByNameEntries(query: string, key: ExactKey | undefined, go: Go): readonly PaletteEntry[] {
  const blocked = useBlockedReason();
  if (query === "") return [];
  return [
    {
      id: "name open",
      label: `Open “${query}”`,
      icon: ArrowRight,
      note: key?.resource === query ? describeKey(key) : "held or free",
      run: go(getLockPath(resourceIdOf(query))),
    },
    {
      id: "name search",
      label: `Search all locks for “${query}”`,
      icon: Search,
      run: go(buildSearchPath(query)),
    },
    {
      id: "name acquire",
      label: `Acquire “${query}”…`,
      icon: Plus,
      disabledReason: blocked,
      run: () => openOverlay(<AcquireDialog resource={query} />),
    },
  ];
}
