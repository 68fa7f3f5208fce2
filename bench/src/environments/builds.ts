import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import {
  ENVIRONMENT_FILES,
  EnvironmentBuild,
  EnvironmentBuildReport,
  EnvironmentManifest,
  ENVIRONMENTS_REPORT_PATH,
  EnvironmentsNodeStatus,
  environmentStorePath,
  hasMountedEnvironment,
  SOFTWARE_ENVIRONMENT_API_VERSION,
} from "@cluster-os/api";
import { ASSIGNED_BUILD_PATH, BUILD_REPORT_PATH } from "@cluster-os/environments/node";
import { CONDA_MIRROR, type Lab, type Machine } from "@cluster-os/lab";
import { KUBECTL } from "@cluster-os/lab-cluster";
import { waitFor } from "@cluster-os/std/drivers";
import { parseDocument } from "yaml";
import { apply, BUILD_TIMEOUT_MS } from "./cluster.ts";
import type { Distribution } from "./rows.ts";

export interface Build extends Distribution {
  readonly attempt: EnvironmentBuild;
  readonly builder: Machine;
  readonly lock: string;
  readonly digest: string;
}

/** Has the cluster build an environment file and distribute it. A new variable gives it an image that no node has. */
export async function measureBuild(lab: Lab, text: string): Promise<Build> {
  const [server, machines] = [await lab.machine(1), await lab.machines()];
  const name = `bench${randomBytes(3).toString("hex")}`;
  const file = parseDocument(text);
  file.setIn(["variables", "BENCHMARK"], name);
  const type = { apiVersion: SOFTWARE_ENVIRONMENT_API_VERSION, kind: "SoftwareEnvironment" };
  console.error(`building ${name}`);
  await apply(server, JSON.stringify({ ...type, metadata: { name }, spec: { file: file.toString() } }));
  const reports = (): Promise<EnvironmentsNodeStatus[]> =>
    Promise.all(
      machines.map(async (one) =>
        EnvironmentsNodeStatus.parse(await readJson(one, ENVIRONMENTS_REPORT_PATH)),
      ),
    );
  try {
    const { attempt, builder } = await until("a node to build on", () => findAttempt(machines, name));
    const assignedAt = performance.now();
    const { image, message } = await until("the build", async () => {
      const report = EnvironmentBuildReport.parse(await readJson(builder, BUILD_REPORT_PATH));
      return report.id === attempt.id && report.state !== "Running" && report;
    });
    if (image === undefined) throw new Error(`the build of ${name} failed: ${message}`);
    const builtAt = performance.now();
    const secondsUntil = async (
      what: string,
      predicate: (report: EnvironmentsNodeStatus) => boolean,
    ): Promise<number> => {
      await until(what, async () => (await reports()).every(predicate));
      return (performance.now() - builtAt) / 1000;
    };
    return {
      buildS: (builtAt - assignedAt) / 1000,
      mountedS: await secondsUntil("the mounts", (report) => hasMountedEnvironment(report, image.id)),
      defaultS: await secondsUntil("the default", ({ defaults }) => defaults?.[name] === image.id),
      attempt,
      builder,
      lock: await server.run(["cat", `${environmentStorePath(image.id)}/${ENVIRONMENT_FILES.lock}`]),
      digest: image.digest,
    };
  } finally {
    await server.run([...KUBECTL, "delete", "softwareenvironment", name, "--wait=false"]);
  }
}

async function findAttempt(
  machines: readonly Machine[],
  name: string,
): Promise<Pick<Build, "attempt" | "builder"> | undefined> {
  for (const builder of machines) {
    const attempt = EnvironmentBuild.nullable().parse(await readJson(builder, ASSIGNED_BUILD_PATH));
    if (attempt?.name === name) return { attempt, builder };
  }
  return undefined;
}

const REBUILD = `cd "$(mktemp -d -p /var/tmp)"
trap 'rm -rf "$PWD"' EXIT
cat >lock.json
printf %s "$1" >request.json
printf %s "$2" >settings.json
/usr/lib/cluster-os/environment-builder/run build --request request.json --settings settings.json --lock lock.json \\
  --work "$PWD/work" --out "$PWD/out" >/dev/null
cat out/${ENVIRONMENT_FILES.manifest}`;

/** Builds the same lock on another node and as another user, and returns the digest. */
export async function rebuild(lab: Lab, { attempt, builder, lock }: Build): Promise<string> {
  const machine = await lab.machine(builder.number === 1 ? 2 : 1);
  console.error(`building its lock on ${machine.name}`);
  const mirrors = { "conda-forge": await lab.router().urlOf(`${CONDA_MIRROR}/conda-forge`) };
  const inputs = [attempt.request, { version: 1, mirrors }].map((input) => JSON.stringify(input));
  const command = ["runuser", "--user=nobody", "--", "sh", "-ec", REBUILD, "rebuild", ...inputs];
  return EnvironmentManifest.parse(JSON.parse(await machine.run(command, { stdin: Buffer.from(lock) })))
    .digest;
}

function until<T>(what: string, check: () => Promise<T | undefined | false>): Promise<T> {
  return waitFor(check, { what, timeoutMs: BUILD_TIMEOUT_MS, everyMs: 100 });
}

/** Reads from the host, because a process for each poll would slow the machine down. */
async function readJson(machine: Machine, path: string): Promise<unknown> {
  return JSON.parse(await readFile(await machine.path(path), "utf8"));
}
