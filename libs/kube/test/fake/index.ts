/** An in-memory API server with fault injection. */
export { NO_FAULTS, randomFaults, type Faults, type RequestFault, type WatchFault } from "./faults.ts";
export { FakeApiServer } from "./server.ts";
export { StatusError, World, type Entry } from "./world.ts";
export * from "./deprecated.ts";
