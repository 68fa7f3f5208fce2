import { chmod, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";

/** Builds a package whose postinst script creates its only file. */
export async function buildDeb(directory: string): Promise<string> {
  const root = join(directory, "probe");
  await mkdir(join(root, "DEBIAN"), { recursive: true });
  const control = [
    "Package: lab-probe",
    "Version: 1",
    "Architecture: all",
    "Maintainer: nobody <n@example.org>",
    "Description: probe",
    "",
  ];
  await writeFile(join(root, "DEBIAN/control"), control.join("\n"));
  await writeFile(
    join(root, "DEBIAN/postinst"),
    "#!/bin/sh\nset -e\nmkdir /usr/share/lab-probe\necho by its own script >/usr/share/lab-probe/installed\n",
  );
  await chmod(join(root, "DEBIAN/postinst"), 0o755);
  await execa("dpkg-deb", ["--root-owner-group", "--build", root, join(directory, "probe.deb")]);
  return join(directory, "probe.deb");
}
