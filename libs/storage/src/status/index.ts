export { statusEvents } from "./events.ts";
export { planFilesystemStatus, type FilesystemObserved } from "./filesystem.ts";
export { mountedCondition, type MountedCondition, type MountObserved } from "./mounted.ts";
export { nextPublished, type Published } from "./publish.ts";
