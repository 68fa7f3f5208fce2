/** Emulated PCs on a private network that boot the stick, for the scenarios and the benchmarks. */
export { cpuProfileOf, cpuUseOf, type CpuUse, type ProfileRow } from "./cpu.ts";
export { SD_SERIAL, type Media, type PcDisk } from "@cluster-os/lab";
export { copyInstaller } from "./netboot.ts";
export { kubectl, readyCondition, runJob, statusOf, untilReady } from "./node.ts";
export { Pc } from "./pc.ts";
export { built, isResumed, Site } from "./site.ts";
export { partitionOf, Stick, TIMEOUT_SCALE } from "./stick.ts";
