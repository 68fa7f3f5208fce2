import { clientTls } from "./alerts/render.ts";

export interface PrometheusInput {
  /** This node's name. */
  readonly name: string;
  /** HOST:PORT of this node's service discovery. */
  readonly discovery: string;
  readonly ruleFiles: readonly string[];
  /** HOST:PORT of each Alertmanager, and the directory of their key. */
  readonly alertmanagers?:
    { readonly own: string; readonly others: readonly string[]; readonly directory: string } | undefined;
}

export function prometheusConfig({ name, discovery, ruleFiles, alertmanagers }: PrometheusInput): string {
  const local = (job: string, target: string): object => ({
    job_name: job,
    static_configs: [{ targets: [target], labels: { instance: name } }],
  });
  const tls = alertmanagers && { scheme: "https", tls_config: clientTls(alertmanagers.directory) };
  return JSON.stringify({
    global: { scrape_interval: "30s", scrape_timeout: "20s", evaluation_interval: "15s" },
    rule_files: ruleFiles,
    scrape_configs: [
      {
        job_name: "cluster-os",
        http_sd_configs: [{ url: `http://${discovery}/targets`, refresh_interval: "30s" }],
      },
      { ...local("alerting", discovery), metrics_path: "/metrics/alerting" },
      // Its `instance` is the node that a sample describes.
      { ...local("cluster", discovery), metrics_path: "/metrics/cluster", honor_labels: true },
      ...(alertmanagers ? [{ ...local("alertmanager", alertmanagers.own), ...tls }] : []),
    ],
    alerting: alertmanagers && {
      alertmanagers: [
        // A dead server delays each batch of alerts by this timeout.
        {
          ...tls,
          timeout: "5s",
          static_configs: [{ targets: [alertmanagers.own, ...alertmanagers.others] }],
        },
      ],
    },
  });
}
