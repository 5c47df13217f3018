export type { ClientFactory } from "./connection";
