import { matchesGlob } from "node:path";
import { expect } from "chai";
import { files, read } from "./workspace.ts";

/** The sources that start processes without libs/host, by reason. */
const EXCEPTIONS: Readonly<Record<string, readonly string[]>> = {
  "is libs/host": ["libs/host/src/{links,programs}.ts"],
  "does not run on nodes": ["libs/{lab,lab-*,simulator}/src/**", "apps/cli/src/lab/**"],
  "belongs to a core, which cannot import libs/host": ["libs/{firewall,mesh,time}/src/drivers/*"],
  "passes a stream, a descriptor or the terminal": [
    "apps/bootstrap/src/local-api/support.ts",
    "apps/bootstrap/src/upgrades/release/packages/bundle.ts",
    "apps/cli/src/**/{backup/subcommands,env/build,env/local-package,support-bundle/archive,local-host}.ts",
    "apps/storage-agent/src/{directories/run,drivers/probe,drivers/rados}.ts",
    "libs/backup/src/drivers/{restic,restore/workspace}.ts",
    "libs/kubernetes/src/drivers/host/linux-host.ts",
    "libs/netboot/src/drivers/{files,lock,server}.ts",
  ],
  "needs a working directory, or the locale for file names": [
    "apps/environment-agent/src/drivers/processes.ts",
    "libs/backup/src/drivers/restore/session.ts",
    "libs/netboot/src/drivers/medium.ts",
  ],
  "needs the result of a program that is missing or was killed": [
    "apps/bootstrap/src/upgrades/cluster.ts",
    "apps/jupyterhub-operator/src/release/helm.ts",
    "libs/backup/src/drivers/{snapshot,ssh-keys}.ts",
    "libs/disks/src/drivers/run.ts",
  ],
  "runs at each boot, and does not load execa": ["apps/installer/src/{console/observe,setup/main}.ts"],
};

describe("layering of processes", () => {
  const patterns = Object.values(EXCEPTIONS).flat();
  const importers = files.filter(
    (file) =>
      /^(apps|libs)\/[^/]+\/src\/.*\.ts$/.test(file) &&
      /(from |import\()"(execa|(node:)?child_process)"/.test(read(file)),
  );

  it("leaves programs and units to libs/host", () => {
    const others = importers.filter((file) => !patterns.some((pattern) => matchesGlob(file, pattern)));
    expect(others, "use runProgram, tryProgram or systemUnits").to.deep.equal([]);
  });

  it("has no unused exception", () => {
    expect(patterns.filter((pattern) => !importers.some((file) => matchesGlob(file, pattern)))).to.deep.equal(
      [],
    );
  });
});
