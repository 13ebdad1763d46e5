// Waverless SDK for AssemblyScript.
//
// A function is exported without parameters, and is a transaction. Keys, values and payloads can be
// a string, which is sent as UTF-8, an ArrayBuffer or a typed array. Times are Unix milliseconds, and
// durations are milliseconds. An option that is 0 or null has its default.
export { Status } from "./raw";
export { Pair } from "./fields";
export { Failure, Outcome, Result, fail, retryLater } from "./results";
export { Reader, Writer } from "./streams";
export * from "./calls";
export * from "./events";
export * from "./invocation";
export * from "./options";
export * from "./reads";
export * from "./writes";
