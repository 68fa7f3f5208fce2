import { X509Certificate } from "node:crypto";
import type { ProxySettings, RegistrySettings } from "@cluster-os/api";

export const HOSTS_HEADER =
  "# Rendered by cluster-os-bootstrap from spec.registries. Changes are overwritten.";
const ALL_REGISTRIES = "_default";
const NEVER_PROXIED = ["localhost", "127.0.0.0/8", "::1", "registry.local", ".svc", ".cluster.local"];

/** Leaves out damaged certificates, because containerd fails every pull if it cannot load the bundle. */
export function renderAuthorities(entries: readonly string[]): { bundle: string; problems: string[] } {
  const result = { bundle: "", problems: [] as string[] };
  for (const [index, entry] of entries.entries()) {
    for (const [, base64 = ""] of entry.matchAll(/BEGIN CERTIFICATE-----([^-]+)/g)) {
      try {
        result.bundle += new X509Certificate(Buffer.from(base64, "base64")).toString();
      } catch {
        result.problems.push(
          `a certificate in the ClusterConfiguration's spec.registries.certificateAuthorities[${index}] is damaged and is ignored; copy it again`,
        );
      }
    }
  }
  return result;
}

/** The text of each hosts.toml, by the name of its directory. */
export function renderHosts(
  mirrors: RegistrySettings["mirrors"],
  bundlePath: string | undefined,
): ReadonlyMap<string, string> {
  const trust = bundlePath === undefined ? [] : [`ca = "${bundlePath}"`];
  const table = (url: string) => [
    `[host."${url}"]`,
    'capabilities = ["pull", "resolve"]',
    ...(url.startsWith("https:") ? trust : []),
    ...(url.split("/").slice(3).includes("v2") ? ["override_path = true"] : []),
  ];
  // containerd 1.7 ignores a file that lacks the host table or has a table twice.
  const render = (urls: readonly string[]) =>
    [HOSTS_HEADER, ...trust, "[host]", ...[...new Set(urls)].flatMap(table), ""].join("\n");
  const files = new Map<string, string>();
  if (bundlePath !== undefined) files.set(ALL_REGISTRIES, render([]));
  for (const { registry, urls } of mirrors ?? [])
    files.set(registry === "*" ? ALL_REGISTRIES : registry, render(urls));
  return files;
}

/** A systemd environment file, which is empty without a proxy. */
export function renderProxy(
  proxy: ProxySettings | undefined,
  clusterNetworks: readonly string[],
  prefix: string,
): string {
  if (!proxy) return "";
  const direct = [...NEVER_PROXIED, ...clusterNetworks, ...(proxy.noProxy ?? [])].join();
  return `${prefix}HTTP_PROXY=${proxy.url}\n${prefix}HTTPS_PROXY=${proxy.url}\n${prefix}NO_PROXY=${direct}\n`;
}
