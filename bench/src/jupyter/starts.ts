/** Each function starts a server, returns the seconds until its first cell has run, and stops it. */
import { randomBytes, randomInt } from "node:crypto";
import { JUPYTER_PACKAGE_PATH, JUPYTERHUB_DEFAULTS, type JupyterProfile } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { KUBECTL } from "@cluster-os/lab-cluster";
import { waitFor } from "@cluster-os/std/drivers";
import { JupyterClient, type HubUser } from "@cluster-os/tools/jupyter-client";
import { execa } from "execa";

const CELL = "print(6 * 7)";
const SERVER_TREE = "/usr/lib/cluster-os/jupyter";

export async function throughHubS(user: HubUser, profile: string): Promise<number> {
  const run = async (): Promise<string> => {
    await user.start(profile);
    return user.runCell(CELL);
  };
  return secondsOf(run).finally(() => user.stop());
}

/** `kubectl run` with the image, mounts, user and limits of the profile `pod`. */
export async function directPodS(machine: Machine, user: string): Promise<number> {
  const described = await machine.run(["cat", JUPYTER_PACKAGE_PATH]);
  const { notebookImage: image } = JSON.parse(described) as { readonly notebookImage: string };
  const uid = Number(await machine.run(["id", "--user", user]));
  const { cpus, memory } = profileOf("pod");
  const token = randomBytes(16).toString("hex");
  const paths = { home: "/home", tree: SERVER_TREE };
  const container = {
    name: "notebook",
    image,
    command: serverCommand("0.0.0.0", 8888),
    workingDir: `/home/${user}`,
    env: Object.entries({ HOME: `/home/${user}`, USER: user, JUPYTER_TOKEN: token }).map(([name, value]) => ({
      name,
      value,
    })),
    resources: { limits: { cpu: cpus, memory }, requests: { cpu: "50m", memory } },
    volumeMounts: Object.entries(paths).map(([name, mountPath]) => ({ name, mountPath })),
  };
  const spec = {
    containers: [container],
    securityContext: { runAsUser: uid, runAsGroup: uid },
    volumes: Object.entries(paths).map(([name, path]) => ({ name, hostPath: { path } })),
  };
  const kubectl = (...args: readonly string[]): Promise<string> => machine.run([...KUBECTL, ...args]);
  const run = async (): Promise<string> => {
    await kubectl(
      "run",
      user,
      `--image=${image}`,
      "--restart=Never",
      `--overrides=${JSON.stringify({ apiVersion: "v1", spec })}`,
    );
    const podIp = "jsonpath={.status.podIP}";
    const address = await kubectl(
      "wait",
      `pod/${user}`,
      `--for=${podIp}`,
      `--output=${podIp}`,
      "--timeout=3m",
    );
    return runCellFrom(machine, `http://${address.trim()}:8888`, token);
  };
  return secondsOf(run).finally(() => kubectl("delete", "pod", user, "--ignore-not-found"));
}

/** `sbatch` with the resources of the profile `slurm`. */
export async function directJobS(machine: Machine, user: string): Promise<number> {
  const { cpus, memory } = profileOf("slurm");
  const [token, port] = [randomBytes(16).toString("hex"), randomInt(20_000, 30_000)];
  const node = (await machine.run(["hostname"])).trim();
  const script = `#!/bin/sh\nJUPYTER_TOKEN=${token} exec ${serverCommand("127.0.0.1", port).join(" ")}\n`;
  const options = [
    `--nodelist=${node}`,
    `--cpus-per-task=${cpus}`,
    `--mem=${memory.replace(/i$/, "")}`,
    `--chdir=/home/${user}`,
  ];
  const asUser = ["setpriv", `--reuid=${user}`, `--regid=${user}`, "--init-groups", "--reset-env"];
  const run = async (): Promise<string> => {
    await machine.run([...asUser, "sbatch", ...options], { stdin: Buffer.from(script) });
    return runCellFrom(machine, `http://127.0.0.1:${port}`, token);
  };
  return secondsOf(run).finally(async () => {
    await machine.run(["scancel", `--user=${user}`]);
    const isGone = async (): Promise<boolean> =>
      (await machine.run(["squeue", "--noheader", `--user=${user}`])) === "";
    await waitFor(isGone, { what: "the job to end", timeoutMs: 120_000, everyMs: 1000 });
  });
}

function profileOf(name: string): JupyterProfile {
  const profile = JUPYTERHUB_DEFAULTS.profiles.find((one) => one.name === name);
  if (profile === undefined) throw new Error(`there is no default profile ${name}`);
  return profile;
}

function serverCommand(address: string, port: number): readonly string[] {
  const python = `${SERVER_TREE}/bin/python`;
  return [python, "-m", "jupyterlab", "--no-browser", `--ip=${address}`, `--port=${port}`];
}

/** Only nodes reach a server that is not behind the proxy, so the client runs in the machine's network. */
async function runCellFrom(machine: Machine, server: string, token: string): Promise<string> {
  const { leader } = await machine.status();
  const client = new JupyterClient({
    run: async (argv, { stdin }) =>
      (await execa("nsenter", [`--target=${leader}`, "--net", ...argv], { input: stdin })).stdout,
  });
  return client.call("runCell", { server, token, code: CELL, waitMs: 180_000 });
}

async function secondsOf(run: () => Promise<string>): Promise<number> {
  const started = performance.now();
  const output = await run();
  if (output !== "42\n") throw new Error(`the cell printed ${JSON.stringify(output)} instead of 42`);
  return (performance.now() - started) / 1000;
}
