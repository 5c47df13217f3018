// lib/web: the browser side: calls of the API, the SWR caches and their hooks, the event stream, the page's clock.
// Promises: hooks answer with unions (loading, failed, ready) and keep the last good data; the browser's wall clock is never read.

export type {
  AcquireAnswer,
  AcquireBody,
  FaultBody,
  Vote,
} from "@/lib/api/actions";
export { formatCountdown, formatDuration } from "@/lib/contract";
export {
  acquireLock,
  change,
  extendLock,
  healFault,
  type RemovalVerb,
  readKeyValue,
  readLock,
  releaseLock,
  requestRelease,
  setFault,
} from "./actions/actions";
export {
  BULK_OUTCOMES,
  type BulkItem,
  type BulkOutcome,
  type BulkReport,
  findCommonHolder,
  getBulkLimit,
  sendBulkRemoval,
  sendRemoval,
} from "./actions/bulk";
export { type HeldLock, heldLocks, useHeldLocks } from "./actions/held-locks";
export { releaseLeftovers, rememberToken } from "./actions/leftover-keys";
export { sendUndo, type UndoItem, type UndoResult } from "./actions/undo";
export { useHeldEnd } from "./actions/use-held-end";
export { type MatchesStep, useMatchesRun } from "./actions/use-matches-run";
export {
  endsHold,
  findHoldChange,
  type HoldChange,
  rememberValueRead,
  useHoldChange,
  useValueReads,
  type ValueRead,
} from "./actions/value-reads";
export { announcementChoice, useIsMuted, useZone, zoneChoice } from "./browser/choices";
export { followAlerts, notificationChoice, useNotifications } from "./browser/notifications";
export { readStored, Store, useStore, writeStored } from "./browser/store";
export { exportHistory } from "./exports/export-history";
export { type ExportedFile, exportLocks } from "./exports/export-locks";
export { type LabSeen, useLabRun } from "./lab/lab-stream";
export { commandLabRun, isRunOn, startLabRun, stopLabRun, takeOverLabRun, useKeptRun, useLab } from "./lab/use-lab";
export { endSilence, sendTest, silenceAlerts, useAlerts } from "./queries/use-alerts";
export { useAction, useAudit, useRecordProblem } from "./queries/use-audit";
export { useClient, useClients } from "./queries/use-clients";
export {
  readIssue,
  useCluster,
  useClusterState,
  useIncidents,
  useIsSingleNode,
  useIssues,
  useServerTime,
} from "./queries/use-cluster";
export { type ConnectionForm, removeConnection, submitConnection, useConnections } from "./queries/use-connections";
export type { Loadable } from "./queries/use-data";
export { type DiscoveryState, sampleOtherDatabases, useDiscovery, useKeySample } from "./queries/use-discovery";
export { useFamilies, useFamilyTotal, useOwnLock } from "./queries/use-families";
export {
  type EventFilter,
  useDefaultStart,
  useHistory,
  useLastDay,
  useMoment,
  useOlderAction,
} from "./queries/use-history";
export { type RangeRequest, useHolds, useStats } from "./queries/use-holds";
export { useIssueLock, useLock } from "./queries/use-lock";
export { type LockPage, presetCounts, useCalmPage, useLockPage, useLocks, useLocksNamed } from "./queries/use-locks";
export { addNote, endNote, useNotes } from "./queries/use-notes";
export { useRestartChecks } from "./queries/use-restart-checks";
export { useReview } from "./queries/use-review";
export { deleteRule, loadRulePreview, saveRule, useRulePreview, useRules } from "./queries/use-rules";
export { stopRunningTrace, useRunningTrace } from "./queries/use-running-trace";
export { useTraceWarnings } from "./queries/use-trace-warnings";
export { belowProxy, clusterOfPage, withCluster } from "./requests/address";
export { ApiError, asApiError, describeError } from "./requests/api-error";
export { readFirstLocks } from "./requests/read-pages";
export { logIn, logOut, openAfterLogin, useForbiddenReason, useLoginWays, useMe } from "./requests/session";
export { isSessionOver, useIsSessionOver } from "./requests/session-end";
export { checkSession, useSessionWatch } from "./requests/session-watch";
export type { Gone, Screen } from "./rows/steady-rows";
export { useBusyFirst } from "./rows/use-busy-first";
export { useDistinctStart } from "./rows/use-distinct-start";
export { useIdleFamilies } from "./rows/use-idle-families";
export { useLockPlaces } from "./rows/use-lock-places";
export { useStableOrder } from "./rows/use-stable-order";
export { useSteadyRows } from "./rows/use-steady-rows";
export { formatSort, parseSort, QUALIFIERS, type Sort, type SortColumn, searchHints } from "./search/search";
export { useExactKey } from "./search/use-exact-key";
export { useHolderSearch } from "./search/use-holder-search";
export { useKeySearch } from "./search/use-key-search";
export { useProcessSearch } from "./search/use-process-search";
export { type SearchText, useSearchText, useSettled } from "./search/use-search-text";
export { useConnection } from "./stream/connection";
export { FirstValues } from "./stream/first-values";
export { LiveProvider } from "./stream/live-provider";
export type { ConnectionState } from "./stream/live-stream";
export { type ListWindow, useWatchedLock } from "./stream/stream-query";
export { formatExactly, formatRoundTrip } from "./time/duration";
export {
  formatAgo,
  formatInput,
  formatMark,
  formatMoment,
  formatMomentExactly,
  formatRange,
  type Zone,
  zoneName,
} from "./time/moment";
export { ageOf, type Timed, timedWithin, useOwnTicking, useTicking } from "./time/ticker";
