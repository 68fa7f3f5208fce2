/** Debian's Chromium, headless, on the laptop's network. */
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { FRONT_DOOR_HOST } from "@cluster-os/api";
import { quoteForShell } from "@cluster-os/lab";
import { execa } from "execa";
import { chromium, type Browser } from "playwright-core";

const REPOSITORY = join(import.meta.dirname, "../../..");

export interface ChromiumOptions {
  readonly networkNamespace: string;
  /** The address of cluster-os.local. The laptop's resolver has no mDNS. */
  readonly address: string;
  /** The CA's certificate, which the browser imports as a user would. */
  readonly caFile: string;
}

export async function launchChromium({
  networkNamespace,
  address,
  caFile,
}: ChromiumOptions): Promise<Browser> {
  await execa(join(REPOSITORY, "tools/deps/chromium.sh"), { stdout: "inherit" });
  const home = join(dirname(caFile), "chromium");
  const database = join(home, ".pki/nssdb");
  await mkdir(database, { recursive: true });
  await execa("certutil", ["-A", "-d", `sql:${database}`, "-n", "cluster", "-t", "C,,", "-i", caFile]);
  // The state directory of the lab may not allow programs.
  const executablePath = join(REPOSITORY, "dist/chromium-on-laptop");
  const script = `#!/bin/sh\nexec nsenter ${quoteForShell([`--net=${networkNamespace}`])} chromium "$@"\n`;
  await mkdir(dirname(executablePath), { recursive: true });
  await writeFile(executablePath, script, { mode: 0o755 });
  return chromium.launch({
    executablePath,
    env: { PATH: "/usr/sbin:/usr/bin:/sbin:/bin", HOME: home, LANG: "C.UTF-8" },
    args: [`--host-resolver-rules=MAP ${FRONT_DOOR_HOST} ${address}`, "--no-proxy-server", "--disable-gpu"],
  });
}
