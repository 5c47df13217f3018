import type { CallsOf } from "@/lib/contract";
import { setDemonstration } from "./demo/demonstration";
import { commandLabRun, readLab, readLabRun, startLabRun, stopLabRun, takeOverLabRun } from "./demo/lab";
import { addSilence, listAlerts, removeSilence, testWebhook } from "./issues/alerts";
import { listIssues, readIssue } from "./issues/issues";
import { addNote, endNote, listNotes } from "./issues/notes";
import { bootstrap } from "./nodes/bootstrap";
import { canRestart } from "./nodes/can-restart";
import { listConnections, removeConnection, sampleOtherDatabases, saveConnection } from "./nodes/connections";
import { drain, undrain } from "./nodes/drain";
import { healFault, setFault } from "./nodes/faults";
import { acquire } from "./own-locks/acquire";
import { extend } from "./own-locks/extend";
import { release } from "./own-locks/release";
import { listFamilies } from "./queries/families";
import { findKeys } from "./queries/find-keys";
import { readKeyValue } from "./queries/key-value";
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
  readLock,
  reviewPossibleLocks,
} from "./queries/reads";
import { searchHolds } from "./queries/search-holds";
import { bulkForceExpire, bulkRevoke } from "./removal/bulk";
import { forceExpire } from "./removal/force-expire";
import { requestRelease } from "./removal/request-release";
import { revoke } from "./removal/revoke";
import { undo } from "./removal/undo";
import { listRules, previewRule, removeRule, saveRule } from "./rules/rules";
import { readRunningTrace, stopRunningTrace } from "./traces/running-trace";
import { checkTrace, trace, traceRefused } from "./traces/trace";

/** Every endpoint that answers with JSON, by OpenAPI tag and operation ID. */
export const ENDPOINT_GROUPS = {
  Locks: {
    description: "Read, acquire, release and remove locks.",
    endpoints: {
      listLocks,
      acquireLock: acquire,
      readLock,
      readKeyValue,
      extendLock: extend,
      releaseLock: release,
      bulkForceExpire,
      forceExpireLock: forceExpire,
      bulkRevoke,
      revokeLock: revoke,
      undoRemoval: undo,
      requestRelease,
      findKeys,
      listFamilies,
      listNotes,
      addNote,
      removeNote: endNote,
    },
  },
  Nodes: {
    description: "Clusters, their nodes and their quorum.",
    endpoints: {
      listClusters,
      readCluster,
      canRestart,
      bootstrapCluster: bootstrap,
      drainNode: drain,
      undrainNode: undrain,
      setFault,
      clearFault: healFault,
    },
  },
  Connections: {
    description: "Clusters that were connected in the page.",
    endpoints: { listConnections, saveConnection, removeConnection },
  },
  Holders: {
    description: "Client processes, and traces that find holders and waiters.",
    endpoints: {
      listClients,
      readClient,
      checkTrace,
      traceLock: trace,
      traceRefused,
      readRunningTrace,
      stopRunningTrace,
    },
  },
  Issues: {
    description: "Issues, alerts and silences.",
    endpoints: {
      listIssues,
      readIssue,
      listAlerts,
      addSilence,
      removeSilence,
      testWebhook,
    },
  },
  Rules: {
    description: "Which keys are locks.",
    endpoints: {
      reviewPossibleLocks,
      listRules,
      previewRule,
      saveRule,
      removeRule,
      sampleKeys: discover,
      sampleOtherDatabases,
    },
  },
  History: {
    description: "Recorded holds, statistics, incidents and the audit log.",
    endpoints: {
      listHolds,
      searchHolds,
      listStats,
      listIncidents,
      listAuditEntries: listActions,
      listHistory,
      readHistoryMoment,
    },
  },
  Lab: {
    description: "The demonstration and the lab's scenarios.",
    endpoints: {
      setDemonstration,
      readLab,
      startLabRun,
      readLabRun,
      stopLabRun,
      takeOverLabRun,
      commandLabRun,
    },
  },
};

type ValueOf<Table> = Table extends unknown ? Table[keyof Table] : never;
type AnyEndpoint = ValueOf<ValueOf<typeof ENDPOINT_GROUPS>["endpoints"]>;

/** If several match a path, the first one is used. */
export const ENDPOINTS = Object.values(ENDPOINT_GROUPS).flatMap(({ endpoints }) =>
  Object.values<AnyEndpoint>(endpoints),
);

/** The types of their requests and answers. */
export type Calls = CallsOf<(typeof ENDPOINTS)[number]>;
