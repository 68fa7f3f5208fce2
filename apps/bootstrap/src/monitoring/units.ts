import { existsSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { MONITORING_PORTS } from "@cluster-os/api";
import { systemUnits } from "@cluster-os/host";
import { writeFileIfChanged } from "@cluster-os/std/drivers";

const DIRECTORY = "/run/cluster-os-monitoring";

export function hasPrometheus(): boolean {
  return existsSync("/usr/bin/prometheus");
}

export function prometheusConfig(
  address: string,
  rules = "/usr/share/cluster-os/monitoring/alerts.yaml",
): string {
  const discovery = {
    url: `http://${address}:${MONITORING_PORTS.discovery}/targets`,
    refresh_interval: "30s",
  };
  return JSON.stringify({
    global: { scrape_interval: "30s", scrape_timeout: "20s", evaluation_interval: "15s" },
    rule_files: [rules, "/etc/cluster-os/alerts/*.yaml"],
    scrape_configs: [{ job_name: "cluster-os", http_sd_configs: [discovery] }],
  });
}

/** Starts or stops the node exporter and Prometheus. */
export async function applyUnits(
  address: string,
  wantsPrometheus: boolean,
  signal: AbortSignal,
): Promise<void> {
  const wanted = {
    "cluster-os-node-exporter.service": existsSync("/usr/bin/prometheus-node-exporter"),
    "cluster-os-prometheus.service": wantsPrometheus && hasPrometheus(),
  };
  for (const [unit, isWanted] of Object.entries(wanted)) {
    if (isWanted === (systemUnits.invocation(unit) !== undefined)) continue;
    if (isWanted) await writeSettings(address);
    await systemUnits.command(isWanted ? "start" : "stop", unit, { signal });
  }
}

async function writeSettings(address: string): Promise<void> {
  const { nodeExporter, prometheus } = MONITORING_PORTS;
  const addresses = `NODE_EXPORTER=${address}:${nodeExporter}\nPROMETHEUS=${address}:${prometheus}\n`;
  await mkdir(DIRECTORY, { recursive: true, mode: 0o755 });
  await writeFileIfChanged(`${DIRECTORY}/addresses`, addresses, { mode: 0o644 });
  await writeFileIfChanged(`${DIRECTORY}/prometheus.yaml`, prometheusConfig(address), { mode: 0o644 });
}
