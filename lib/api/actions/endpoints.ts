import type { CallsOf } from "@/lib/contract";
import { setDemonstration } from "./demo/demonstration";
import {
  commandLabRun,
  listLabScenarios,
  readLab,
  readLabRun,
  startLabRun,
  startLabScenario,
  stopLabRun,
  takeOverLabRun,
} from "./demo/lab";
import { endMute, listAlerts, mute, testWebhook } from "./issues/alerts";
import { listCauses, readCause } from "./issues/causes";
import { addNote, endNote, listNotes } from "./issues/notes";
import { bootstrap } from "./nodes/bootstrap";
import { listConnections, removeConnection, sampleOtherDatabases, saveConnection } from "./nodes/connections";
import { drain, undrain } from "./nodes/drain";
import { healFault, setFault } from "./nodes/faults";
import { acquire } from "./own-locks/acquire";
import { extend } from "./own-locks/extend";
import { release } from "./own-locks/release";
import { listFamilies } from "./queries/families";
import { findKeys } from "./queries/find-keys";
import {
  discover,
  listActions,
  listClients,
  listClusters,
  listHistory,
  listHolds,
  listIncidents,
  listLocks,
  listStats,
  readClient,
  readCluster,
  readHistoryMoment,
  readHoldTimes,
  readLock,
  reviewPossibleLocks,
} from "./queries/reads";
import { searchHolds } from "./queries/search-holds";
import { bulkForceExpire, bulkRevoke } from "./removal/bulk";
import { forceExpire } from "./removal/force-expire";
import { requestRelease } from "./removal/request-release";
import { revoke } from "./removal/revoke";
import { listRules, previewRule, removeRule, saveRule } from "./rules/rules";
import { checkTrace, trace, traceRefused } from "./traces/trace";

/** Every endpoint that answers with JSON. If several match a path, the first one is used. */
export const ENDPOINTS = [
  ...[listClusters, readCluster, bootstrap, drain, undrain, setFault, healFault],
  ...[listLocks, acquire, readLock, extend, release, bulkForceExpire, forceExpire, bulkRevoke, revoke],
  ...[listConnections, saveConnection, removeConnection, sampleOtherDatabases],
  requestRelease,
  findKeys,
  searchHolds,
  checkTrace,
  ...[trace, traceRefused, listHolds, listStats, readHoldTimes, listCauses, readCause, listNotes, addNote, endNote],
  ...[listFamilies, listClients, readClient],
  ...[reviewPossibleLocks, listRules, previewRule, saveRule, removeRule],
  ...[listAlerts, mute, endMute, testWebhook],
  ...[listIncidents, discover, listActions, listHistory, readHistoryMoment, setDemonstration],
  ...[readLab, listLabScenarios, startLabScenario, startLabRun, readLabRun, stopLabRun, takeOverLabRun, commandLabRun],
];

/** The types of their requests and answers. */
export type Calls = CallsOf<(typeof ENDPOINTS)[number]>;
