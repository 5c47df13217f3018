// lib/server: builds everything long-lived from the settings, once per process, and handles every request of the API: permission, input,
// errors, event streams. An import starts nothing.
import "server-only";

export { incidentList } from "@/lib/api/actions";
export { advise } from "@/lib/locks";
export { api, apiOf, notFound, onlyGet, openApi, type RouteHandler } from "./api";
export { compose, type Runtime } from "./compose";
export { BootError, type Config, readEnv, setSettings } from "./env";
export { firstList } from "./first-list";
export { behindLogin, liveness, metrics, readiness } from "./health";
export { parseInput } from "./input";
export { clustersOfPages, loginPage, type PageProps, pageRuntime, titled } from "./page";
export { actingAs, checkNames, checkPermission } from "./permission";
export { storePlaceOf } from "./record";
export { boot, getRuntime, getRuntimes } from "./runtime";
export { singleSignOn } from "./single-sign-on";
