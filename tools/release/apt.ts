import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";

/** The apt sources of the images, relative to the repository. */
export const IMAGE_SOURCES = "infra/image/apt/debian.sources";

/** Returns the options with which apt uses only `sources` (in deb822 format), and keeps its state in the directory `scratch`. */
export async function privateApt(
  sources: string,
  scratch: string,
  architecture = "amd64",
): Promise<string[]> {
  for (const name of ["lists/partial", "archives/partial", "sources"])
    await mkdir(join(scratch, name), { recursive: true });
  await writeFile(join(scratch, "sources/debian.sources"), sources);
  await writeFile(join(scratch, "status"), "");
  return Object.entries({
    "Dir::Etc::SourceList": "/dev/null",
    "Dir::Etc::SourceParts": join(scratch, "sources"),
    "Dir::State": scratch,
    "Dir::State::Status": join(scratch, "status"),
    "Dir::Cache": scratch,
    "APT::Architecture": architecture,
    "APT::Architectures": architecture,
    "APT::Install-Recommends": "false",
    "Acquire::Languages": "none",
    "Acquire::Retries": "3",
  }).map(([name, value]) => `--option=${name}=${value}`);
}
