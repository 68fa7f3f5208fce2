import { join } from "node:path";
import type { NspawnArtifacts } from "../artifacts.ts";
import { isSameFileSystem } from "../drivers/container-images.ts";
import { prepareRoot } from "../drivers/layers.ts";
import { NSPAWN_CAPABILITIES, NspawnDriver } from "../drivers/nspawn-driver.ts";
import type { NspawnSpec } from "../state.ts";
import type { Driver } from "./driver.ts";

export const nspawn: Driver<NspawnArtifacts, NspawnSpec> = {
  capabilities: NSPAWN_CAPABILITIES,
  defaultFeatures: "all",
  needs: { programs: ["systemd-nspawn"], modules: ["tun", "fuse", "br_netfilter"], sharesKernel: true },
  slowness: () => 1,
  timeoutScale: () => 1,
  memoryMib: () => 0,
  hasSlurm: () => true,
  builds: () => [["tools/root-tree/build.sh"]],
  artifacts: ({ repository, env, cache, debs, built: [baseTree = ""] }) => ({
    driver: "nspawn",
    baseTree,
    debs,
    cacheFolder: join(cache, "lab-root"),
    ...(env["CLUSTER_OS_LAB_SHARE_IMAGES"] !== "0" && {
      importImages: join(repository, "infra/image/import-container-images.sh"),
    }),
  }),
  async prepare(
    { driver, baseTree, debs, cacheFolder, importImages, sharedFolder },
    { cgroupMode, directory, step },
  ) {
    const onInstall = (what: string): void => step(`preparing to install ${what}`);
    const { layers, images } = await prepareRoot({
      baseTree,
      debs,
      cacheDirectory: cacheFolder,
      importImages,
      onInstall,
    });
    step("prepared the machines' file system");
    return {
      spec: { driver, layers, images, cgroupMode, sharedFolder },
      copiesImages: images === undefined || !(await isSameFileSystem(images, directory)),
    };
  },
  open: (names, store, spec) => new NspawnDriver(names, store, spec),
};
