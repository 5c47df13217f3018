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
  readKeyValue,
  readLock,
  releaseLock,
  requestRelease,
  setFault,
  type TakeAwayVerb,
} from "./actions";
export { belowProxy, clusterOfPage, withCluster } from "./address";
export { ApiError, asApiError, describeError } from "./api-error";
export {
  BULK_OUTCOMES,
  type BulkItem,
  type BulkOutcome,
  type BulkReport,
  bulkTakeAway,
  findCommonHolder,
  getBulkLimit,
  takeAway,
} from "./bulk";
export { announcementChoice, useIsMuted, useZone, zoneChoice } from "./choices";
export { useConnection } from "./connection";
export { formatExactly, formatRoundTrip } from "./duration";
export { exportHistory } from "./export-history";
export { type ExportedFile, type ExportFormat, exportLocks } from "./export-locks";
export { FirstValues } from "./first-values";
export { type HeldLock, heldLocks, useHeldLocks } from "./held-locks";
export { type LabSeen, useLabRun } from "./lab-stream";
export { releaseLeftovers, rememberToken } from "./leftover-keys";
export { LiveProvider } from "./live-provider";
export type { ConnectionState } from "./live-stream";
export {
  formatAgo,
  formatInput,
  formatMark,
  formatMoment,
  formatMomentExactly,
  formatRange,
  type Zone,
  zoneName,
} from "./moment";
export { followAlerts, notificationChoice, useNotifications } from "./notifications";
export { readFirstLocks } from "./read-pages";
export { formatSort, parseSort, QUALIFIERS, type Sort, type SortColumn, searchHints } from "./search";
export { logIn, logOut, openAfterLogin, useForbiddenReason, useLoginWays, useMe } from "./session";
export { useIsSessionOver } from "./session-end";
export type { Gone, Screen } from "./steady-rows";
export { readStored, Store, useStore, writeStored } from "./store";
export { type ListWindow, useWatchedLock } from "./stream-query";
export { ageOf, type Timed, timedWithin, useOwnTicking, useTicking } from "./ticker";
export { muteAlerts, sendTest, unmuteAlerts, useAlerts } from "./use-alerts";
export { useAction, useAudit, useRecordProblem } from "./use-audit";
export { useBusyFirst } from "./use-busy-first";
export { useClient, useClients } from "./use-clients";
export {
  readCause,
  useCauses,
  useCluster,
  useClusterState,
  useIncidents,
  useIsSingleNode,
  useServerTime,
} from "./use-cluster";
export { type ConnectionForm, removeConnection, submitConnection, useConnections } from "./use-connections";
export type { Loadable } from "./use-data";
export { type DiscoveryState, sampleOtherDatabases, useDiscovery, useKeySample } from "./use-discovery";
export { useDistinctStart } from "./use-distinct-start";
export { useExactKey } from "./use-exact-key";
export { useFamilies, useFamilyTotal, useOwnLock } from "./use-families";
export { useHeldEnd } from "./use-held-end";
export { type EventFilter, useDefaultStart, useHistory, useLastDay, useMoment } from "./use-history";
export { useHolderSearch } from "./use-holder-search";
export { type RangeRequest, useHolds, useStats } from "./use-holds";
export { useIdleFamilies } from "./use-idle-families";
export { useKeySearch } from "./use-key-search";
export { commandLabRun, isRunOn, startLabRun, stopLabRun, takeOverLabRun, useKeptRun, useLab } from "./use-lab";
export { useIssueLock, useLock } from "./use-lock";
export { useLockPlaces } from "./use-lock-places";
export { type LockPage, presetCounts, useCalmPage, useLockPage, useLocks, useLocksNamed } from "./use-locks";
export { type MatchesStep, useMatchesRun } from "./use-matches-run";
export { addNote, endNote, useNotes } from "./use-notes";
export { useProcessSearch } from "./use-process-search";
export { useReview } from "./use-review";
export { deleteRule, loadRulePreview, saveRule, useRulePreview, useRules } from "./use-rules";
export { stopRunningTrace, useRunningTrace } from "./use-running-trace";
export { type SearchText, useSearchText, useSettled } from "./use-search-text";
export { useStableOrder } from "./use-stable-order";
export { useSteadyRows } from "./use-steady-rows";
export { useTraceWarnings } from "./use-trace-warnings";
export {
  endsHold,
  findHoldChange,
  type HoldChange,
  rememberValueRead,
  useHoldChange,
  useValueReads,
  type ValueRead,
} from "./value-reads";
