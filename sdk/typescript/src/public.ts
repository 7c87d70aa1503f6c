/** What applications import, on every platform. */

export type { CallOptions } from "./abort.js";
export type { Adder } from "./adder.js";
export type { Client } from "./client.js";
export { type Code, MusterError } from "./errors.js";
export type { EventKind, LicenseEvent } from "./events.js";
export type { Feature } from "./feature.js";
export type { Grant } from "./grant.js";
export type { ChargeWay, Use } from "./messages.js";
export type { CheckInOptions } from "./waiting.js";
export type { CheckOptions } from "./check.js";
export type { AddressResult, Diagnosis, Step, StepName } from "./diagnosis.js";
