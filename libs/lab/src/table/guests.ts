/** The drivers whose machines have their own kernel. They boot the same root disk. */
import { join } from "node:path";
import {
  machineSizeFrom,
  type GuestArtifacts,
  type MachineSize,
  type QemuArtifacts,
  type UmlArtifacts,
} from "../artifacts.ts";
import { GuestDriver } from "../drivers/guest-driver.ts";
import { prepareImage } from "../drivers/image.ts";
import { prepareRoot } from "../drivers/layers.ts";
import { qemuRunner } from "../drivers/qemu-runner.ts";
import { umlRunner } from "../drivers/uml-runner.ts";
import { QemuSpec, UmlSpec } from "../state.ts";
import type { Driver, Found, Preparation } from "./driver.ts";

const TREES = "tools/vm-image/build.sh";
const UML_SLOWNESS = 3;
const QEMU_SLOWNESS = { kvm: 2, tcg: 8 };
const QEMU_TIMEOUT_SCALE = { kvm: 3, tcg: 10 };
/** Enough for a server with Ceph, the hub and a notebook. */
const FEATURES_MEMORY_MIB = 6144;

export const uml: Driver<UmlArtifacts, UmlSpec> = {
  capabilities: ["own-kernel"],
  defaultFeatures: "all",
  needs: { programs: ["ssh"], modules: [], sharesKernel: false },
  slowness: () => UML_SLOWNESS,
  timeoutScale: () => 3,
  memoryMib: (env, features) => sizeOf(env, features).memoryMib,
  hasSlurm: () => true,
  builds: () => [[TREES, "machine"], [TREES, "tools"], ["tools/uml/build.sh"]],
  artifacts(found) {
    const { memoryMib, processors } = sizeOf(found.env, found.features, 1);
    return { driver: "uml", ...guestArtifacts(found), kernel: found.built[2] ?? "", memoryMib, processors };
  },
  prepare: async (artifacts, preparation) => ({
    spec: UmlSpec.parse({ ...artifacts, image: await prepareDisk(artifacts, preparation) }),
    copiesImages: false,
  }),
  open: (names, store, spec) =>
    new GuestDriver({
      names,
      store,
      spec,
      runner: umlRunner(spec),
      capabilities: uml.capabilities,
      slowness: UML_SLOWNESS,
    }),
};

export const qemu: Driver<QemuArtifacts, QemuSpec> = {
  capabilities: ["own-kernel", "shipped-kernel"],
  defaultFeatures: "none",
  needs: { programs: ["ssh"], modules: ["tun"], sharesKernel: false },
  slowness: (env) => QEMU_SLOWNESS[machineSizeFrom(env).accelerator],
  timeoutScale: (env) => QEMU_TIMEOUT_SCALE[machineSizeFrom(env).accelerator],
  memoryMib: (env, features) => sizeOf(env, features).memoryMib,
  hasSlurm: (env, features) => features.length > 0 || env["CLUSTER_OS_VM_SLURM"] === "1",
  builds: (env) => [
    [TREES, qemu.hasSlurm(env, []) ? "slurm-machine" : "machine"],
    [TREES, "tools"],
  ],
  artifacts: (found) => ({ driver: "qemu", ...guestArtifacts(found), ...sizeOf(found.env, found.features) }),
  prepare: async (artifacts, preparation) => ({
    spec: QemuSpec.parse({ ...artifacts, image: await prepareDisk(artifacts, preparation) }),
    copiesImages: false,
  }),
  open: (names, store, spec) =>
    new GuestDriver({
      names,
      store,
      spec,
      runner: qemuRunner(spec),
      capabilities: qemu.capabilities,
      slowness: QEMU_SLOWNESS[spec.accelerator],
    }),
};

function sizeOf(env: NodeJS.ProcessEnv, features: readonly string[], processors = 2): MachineSize {
  return machineSizeFrom(env, { processors, ...(features.length > 0 && { memoryMib: FEATURES_MEMORY_MIB }) });
}

function guestArtifacts({
  repository,
  cache,
  debs,
  built: [baseTree = "", tools = ""],
}: Found): GuestArtifacts {
  return {
    baseTree,
    tools,
    debs,
    cacheFolder: join(cache, "vm-root"),
    finish: join(repository, "infra/qemu/finish"),
    imageFolder: join(cache, "vm-disk"),
  };
}

async function prepareDisk(
  { baseTree, debs, cacheFolder, finish, tools, imageFolder }: GuestArtifacts,
  { step }: Preparation,
): Promise<string> {
  const onInstall = (what: string): void => step(`preparing to install ${what}`);
  const { layers } = await prepareRoot({ baseTree, debs, cacheDirectory: cacheFolder, finish, onInstall });
  const onBuild = (): void => step("installed the packages");
  const image = await prepareImage({ tools, layers, cacheDirectory: imageFolder, onBuild });
  step("prepared the machines' disk");
  return image;
}
