// lib/server: builds everything long-lived from the settings, once per process, and handles every request of the API: permission, input,
// errors, event streams. An import starts nothing.
import "server-only";

export { getCliProgram } from "@/lib/config";
export { boot } from "./boot";
export { openSingleCluster, type Runtime } from "./console";
export { BootError, type Config, clusterConfigsOf } from "./env";
export { api, apiOf, notFound, onlyGet, openApi, type RouteHandler, routeOf } from "./http/api";
export { firstList } from "./http/first-list";
export { behindLogin, liveness, metrics, readiness } from "./http/health";
export { clustersOfPages, loginPage, mayConnect, type PageProps, pageApi, personOfPage, titled } from "./http/page";
export { singleSignOn } from "./http/single-sign-on";
export { getCluster, getConsole } from "./instance";
export { createOutboundFetch } from "./outbound-fetch";
export { storePlaceOf } from "./record";
export { forgetNodes } from "./unnamed-nodes";
