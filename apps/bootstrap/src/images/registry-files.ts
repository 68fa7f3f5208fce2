import { glob, rm, rmdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { RegistrySettings } from "@cluster-os/api";
import { readFileIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import { HOSTS_HEADER, renderAuthorities, renderHosts } from "./render.ts";
import type { Runtime } from "./runtime.ts";

/** Writes the mirrors and CAs for containerd, and returns what it could not apply. An administrator's own files stay. */
export async function applyRegistries(
  { hostsDirectory, stateDirectory }: Pick<Runtime, "hostsDirectory" | "stateDirectory">,
  { mirrors, certificateAuthorities = [] }: RegistrySettings = {},
): Promise<readonly string[]> {
  const { bundle, problems } = renderAuthorities(certificateAuthorities);
  const bundlePath = join(stateDirectory, "authorities.crt");
  if (bundle !== "") await writeFileIfChanged(bundlePath, bundle, { mode: 0o644 });
  const desired = renderHosts(mirrors, bundle === "" ? undefined : bundlePath);
  const names = new Set(desired.keys());
  for await (const file of glob("*/hosts.toml", { cwd: hostsDirectory })) names.add(dirname(file));
  for (const name of names) {
    const path = join(hostsDirectory, name, "hosts.toml");
    const text = desired.get(name);
    if ((await readFileIfExists(path))?.toString().startsWith(HOSTS_HEADER) === false) {
      if (text !== undefined)
        problems.push(`${path} overrides the ClusterConfiguration's spec.registries; remove one of the two`);
    } else if (text === undefined) {
      await rm(path);
      // An empty directory would hide the defaults. One with other files is the administrator's.
      await rmdir(dirname(path)).catch(() => undefined);
    } else await writeFileIfChanged(path, text, { mode: 0o644 });
  }
  if (bundle === "") await rm(bundlePath, { force: true });
  return problems;
}

/** Writes the proxy's environment file. The restart is recorded afterwards, so that an interrupted change is repeated. */
export async function applyProxy(
  stateDirectory: string,
  text: string,
  restart: () => Promise<void>,
): Promise<void> {
  const [path, applied] = [join(stateDirectory, "proxy.env"), join(stateDirectory, "proxy.applied")];
  const read = async (file: string) => (await readFileIfExists(file))?.toString() ?? "";
  if ((await read(path)) !== text) {
    await writeFileIfChanged(applied, "pending\n", { mode: 0o644 });
    await writeFileIfChanged(path, text, { mode: 0o644 });
  }
  if ((await read(applied)) === text) return;
  await restart();
  await writeFileIfChanged(applied, text, { mode: 0o644 });
}
