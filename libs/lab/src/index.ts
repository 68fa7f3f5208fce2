/**
 * Runs containers or VMs on one host: boot, kill, restart, partition, shell, logs and cleanup. Has no knowledge of the cluster
 * that they form.
 */
export { chooseDriver, DRIVERS, findArtifacts, treeBuilds } from "./table/index.ts";
export { labOptionsFrom, machineSizeFrom, type Artifacts } from "./artifacts.ts";
export { findFeatures } from "./drivers/artifact-files.ts";
export { buildCondaMirror, CONDA_MIRROR } from "./drivers/conda-mirror.ts";
export { chooseFeatures } from "./features.ts";
export type { ExecOptions, ExecResult } from "./drivers/enter.ts";
export { Lab, type LabStep, type UpOptions, type LabRequirements } from "./lab.ts";
export type { LabOptions } from "./options.ts";
export { LabError } from "./lab-error.ts";
export type { Capability, MachineResource } from "./machine-driver.ts";
export type { LogOptions, Machine, MachineStatus } from "./machine.ts";
export { DEFAULT_LAN, LAN, lanOf, type Lan } from "./lan.ts";
export type { Laptop } from "./laptop.ts";
export type { Router, RouterOptions } from "./router.ts";
export { DriverName, type LanSettings } from "./state.ts";
// For tests that run QEMU themselves.
export { startDaemon } from "./drivers/daemon.ts";
export { runTool, toolCommand, type Tools } from "./drivers/tools.ts";
export { raiseHostSettings, restoreHostSettings } from "./drivers/host-settings.ts";
export { isQemuRunning, startQemu } from "./drivers/qemu-runner.ts";
export { qmp } from "./drivers/qmp.ts";
export { createSshKey, runShellBySsh } from "./drivers/ssh.ts";
export { SD_SERIAL, type PcDisk } from "./qemu-disks.ts";
export { STICK_DEVICE, UEFI, type Firmware, type LanPort, type Media } from "./qemu-hardware.ts";
export { IsolatedLan } from "./isolated-lan.ts";
export { LabLan } from "./lab-lan.ts";
export { EMULATED_CPU, EMULATOR, findPanic, quoteForShell, renderMetaData, renderUserData } from "./qemu.ts";
export { TOOLS_SCRIPT } from "./scripts.ts";
export * from "./deprecated.ts";
