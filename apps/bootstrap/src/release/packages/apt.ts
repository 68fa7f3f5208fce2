import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describeError } from "@cluster-os/std";
import type { BundledPackage } from "./bundle.ts";
import { runIn } from "./host.ts";

/** The bundle is apt's only source. The node's own sources, pins and hooks are not read. */
const aptConfiguration = (directory: string): string => `Dir::Etc "${directory}";
Dir::Etc::Main "/dev/null";
Dir::State::Lists "${directory}/lists";
Dir::Cache "${directory}/cache";
APT::Get::Remove "false";
APT::Install-Recommends "false";
APT::Sandbox::User "root";
DPkg::Lock::Timeout "120";
DPkg::Use-Pty "false";
DPkg::Options { "--force-confdef"; "--force-confold"; };
`;

/** Makes `directory` a repository with the index of `packages`, and returns those that `apt-get ARGS` would install. */
export async function resolvePackages(
  root: string,
  directory: string,
  packages: readonly BundledPackage[],
  args: readonly string[],
): Promise<readonly BundledPackage[]> {
  for (const name of [
    "lists/partial",
    "cache/archives/partial",
    "apt.conf.d",
    "preferences.d",
    "sources.list.d",
  ])
    await mkdir(join(root, directory, name), { recursive: true });
  const index = packages.map(
    ({ name, control, size, sha256 }) =>
      `${control}\nFilename: ./${name}.deb\nSize: ${size}\nSHA256: ${sha256}\n\n`,
  );
  await writeFile(join(root, directory, "Packages"), index.join(""));
  await writeFile(join(root, directory, "sources.list"), `deb [trusted=yes] file:${directory} ./\n`);
  await writeFile(join(root, directory, "apt.conf"), aptConfiguration(directory));
  const apt = ["env", `APT_CONFIG=${directory}/apt.conf`, "apt-get", "--quiet", "--yes"];
  await runIn(root, [...apt, "update"]);
  const plan = await runIn(root, [...apt, "--simulate", ...args]).catch((cause: unknown) => {
    throw new Error(
      `the bundle lacks packages that this node needs; install them, or use a bundle built with DEBIAN=1. apt says: ${describeError(cause)}`,
      { cause },
    );
  });
  return packages.filter(({ name }) => plan.includes(`\nInst ${name} `));
}
