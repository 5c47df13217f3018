import { CONNECTION_WORLDS } from "./connection-worlds";
import { EVIDENCE_WORLDS, PRESENCE_WORLDS } from "./evidence-worlds";
import { LIBRARY_WORLDS } from "./library-worlds";
import { LOST_WORLDS } from "./lost-worlds";
import { MASTER_LIST_WORLDS } from "./master-list-worlds";
import { PROGRESS_WORLDS } from "./progress-worlds";
import { PURPOSE_WORLDS } from "./purpose-worlds";
import { SERIES_WORLDS } from "./series-worlds";
import { TRAFFIC_WORLDS } from "./traffic-worlds";
import { SCORECARD } from "./worlds";

export const WORLDS = [
  ...SCORECARD,
  ...EVIDENCE_WORLDS,
  ...PRESENCE_WORLDS,
  ...SERIES_WORLDS,
  ...LIBRARY_WORLDS,
  ...LOST_WORLDS,
  ...TRAFFIC_WORLDS,
  ...PURPOSE_WORLDS,
  ...MASTER_LIST_WORLDS,
  ...CONNECTION_WORLDS,
  ...PROGRESS_WORLDS,
];
