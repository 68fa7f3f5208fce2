/** A small Kubernetes client with the building blocks for controllers. */
export * from "./client/client.ts";
export * from "./client/connection.ts";
export { KubeError, when } from "./client/error.ts";
export { queryOf, type HttpCall, type HttpResponse, type HttpTransport } from "./client/transport.ts";
export * from "./informer/feed.ts";
export * from "./informer/informer.ts";
export { isSeen } from "./informer/plan.ts";
export * from "./informer/store.ts";
export * from "./leader/elector.ts";
export { HeldLease } from "./leader/held-lease.ts";
export {
  ELECTION_TIMES,
  OPERATOR_ELECTION_TIMES,
  scaledElection,
  type ElectionTimes,
} from "./leader/plan.ts";
export * from "./manager/manager.ts";
export * from "./object.ts";
export * from "./resource.ts";
export * from "./well-known.ts";
export * from "./write/applied.ts";
export * from "./write/condition.ts";
export * from "./write/event-recorder.ts";
export * from "./write/metadata.ts";
export * from "./deprecated.ts";
