import { decodeConfigFile, parseConfigFile, type ClusterConfigFile } from "@cluster-os/config";
import { z } from "zod";
import type { Host } from "../../cluster/hosts.ts";
import { redactJson, redactText } from "./redact.ts";
import { NODE_SOURCES, type Sources } from "./sources.ts";

const CONFIG_PATH = "/etc/cluster-os/cluster-os.yaml";
const MAX_LOG_LENGTH = 1_000_000;

/** Contents by file name. Another node chooses the names, so they cannot be paths. */
export const Report = z.record(z.string().regex(/^[a-z][a-z0-9.-]{0,63}$/), z.string());
export type Report = z.infer<typeof Report>;

type Source = Pick<Host, "capture">;

export async function collectNode(host: Source): Promise<Report> {
  const config = await readConfig(host);
  if (!config)
    return {
      ...(await collect(host, NODE_SOURCES)),
      "config.txt": `${CONFIG_PATH} is missing or invalid\n`,
    };
  const logins = [config.wifi ?? [], config.users ?? []].flat();
  const known = [config.joinKey, ...logins.map(({ password }) => password)].filter(
    (one) => one !== undefined,
  );
  return {
    ...(await collect(host, NODE_SOURCES, known)),
    "config.json": redactJson(JSON.stringify(config)),
  };
}

/** A command that fails or hangs leaves its error in its file. */
export async function collect(
  host: Source,
  sources: Sources,
  known: readonly string[] = [],
): Promise<Report> {
  const report: Report = {};
  for (const [name, command] of Object.entries(sources)) {
    const { exitCode, stdout, stderr } = await host.capture(["timeout", "--kill-after=2", "60", ...command]);
    const output = name.endsWith(".json")
      ? redactJson(stdout, known)
      : redactText(stdout, known).slice(-MAX_LOG_LENGTH);
    report[name] = exitCode === 0 ? output : `${output}${redactText(stderr, known)}(exit code ${exitCode})\n`;
  }
  return report;
}

/** Only parsed values are reported: comments and invalid lines can hold secrets in any form. */
async function readConfig(host: Source): Promise<ClusterConfigFile | undefined> {
  const { exitCode, stdout } = await host.capture(["base64", CONFIG_PATH]);
  try {
    return exitCode === 0
      ? parseConfigFile(decodeConfigFile(Buffer.from(stdout, "base64")), CONFIG_PATH)
      : undefined;
  } catch {
    return undefined;
  }
}
