/** A small Kubernetes client with the building blocks for controllers. */
export {
  KubeClient,
  type ApplyOptions,
  type Bookmark,
  type CallOptions,
  type DeleteOptions,
  type KubeClientOptions,
  type ListOptions,
  type PatchOptions,
  type RequestReport,
  type Selection,
  type WatchEvent,
  type WatchOptions,
  type WriteOptions,
} from "./client/client.ts";
export {
  connectionFromFiles,
  connectionFromKubeconfig,
  connectionInCluster,
  parseKubeconfig,
  type Connection,
  type ConnectionFiles,
  type Credentials,
} from "./client/connection.ts";
export { KubeError, when } from "./client/error.ts";
export { queryOf, type HttpCall, type HttpResponse, type HttpTransport } from "./client/transport.ts";
export {
  annotationsChanged,
  anyOf,
  controllerKey,
  deletionStarted,
  feed,
  generationChanged,
  labelsChanged,
  ownKey,
  type Enqueuer,
  type FeedOptions,
  type Mapper,
  type Predicate,
} from "./informer/feed.ts";
export { Informer, type InformerMetrics, type InformerOptions } from "./informer/informer.ts";
export { isSeen } from "./informer/plan.ts";
export {
  Store,
  type Change,
  type ChangeHandler,
  type Indexers,
  type StoreOptions,
} from "./informer/store.ts";
export { LeaderElector, type LeaderElectorOptions } from "./leader/elector.ts";
export { HeldLease } from "./leader/held-lease.ts";
export {
  ELECTION_TIMES,
  OPERATOR_ELECTION_TIMES,
  scaledElection,
  type ElectionTimes,
} from "./leader/plan.ts";
export { Manager, type ManagedController, type ManagerOptions } from "./manager/manager.ts";
export {
  keyOf,
  nameOf,
  type AnyObject,
  type KubeObject,
  type ManagedFields,
  type ObjectList,
  type ObjectMeta,
  type ObjectName,
  type OwnerReference,
} from "./object.ts";
export {
  apiVersionOf,
  pathOf,
  resourceOf,
  resourceOfDefinition,
  RESOURCES,
  type Resource,
} from "./resource.ts";
export {
  microTime,
  type CertificateSigningRequest,
  type ConfigMap,
  type EndpointSlice,
  type Event,
  type Lease,
  type Node,
  type ObjectReference,
  type Secret,
  type Taint,
} from "./well-known.ts";
export { applyIfNeeded, isApplied } from "./write/applied.ts";
export { writeCondition, type ConditionedObject, type ConditionWriteOptions } from "./write/condition.ts";
export { EventRecorder, type EventRecorderOptions } from "./write/event-recorder.ts";
export { addFinalizer, isControlledBy, ownerReference, removeFinalizer } from "./write/metadata.ts";
export * from "./deprecated.ts";
