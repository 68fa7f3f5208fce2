export { imageArchitecture } from "./architecture.ts";
export {
  builderFailure,
  failedBuild,
  runningBuild,
  succeededBuild,
  type BuildFailure,
  type BuildState,
} from "./build-report.ts";
export { CATALOG_DIRECTORIES, renderCatalog, renderVolume, type CatalogEntry } from "./catalog.ts";
export {
  ASSIGNED_BUILD_PATH,
  BUILD_REPORT_PATH,
  LATEST_DESIRED_PATH,
  parseJson,
  WAKE_PATH,
} from "./files.ts";
export { mayTakeJobs, readyCondition } from "./readiness.ts";
export { PYTHON_VERSION_VARIABLE, variablesOf } from "./variables.ts";
