import { existsSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { request, type IncomingMessage } from "node:http";
import { dirname, join } from "node:path";
import { execa } from "execa";
import { linuxHost, type Command, type CommandResult, type Host } from "../src/drivers/index.ts";
import { saveLines } from "../src/drivers/host/https.ts";
import type { DownloadTarget, HttpsRequest, HttpsResponse } from "../src/drivers/host/host.ts";
import { PATHS } from "../src/settings.ts";
import { startEtcdProcess } from "./etcd-process.ts";

const done: CommandResult = { exitCode: 0, stdout: "", stderr: "" };

/** An etcd member that a test runs on loopback ports. */
export interface EtcdProcess {
  readonly name: string;
  readonly client: number;
  readonly peer: number;
}

export function startEtcd(
  hyperkube: string,
  directory: string,
  self: EtcdProcess,
  all: readonly EtcdProcess[],
  more: Readonly<Record<string, string>> = {},
) {
  const peer = `http://127.0.0.1:${self.peer}`;
  const client = `http://127.0.0.1:${self.client}`;
  const options = {
    name: self.name,
    "data-dir": directory,
    "listen-client-urls": client,
    "advertise-client-urls": client,
    "listen-peer-urls": peer,
    "initial-advertise-peer-urls": peer,
    "initial-cluster": all.map(({ name, peer: port }) => `${name}=http://127.0.0.1:${port}`).join(","),
    ...more,
  };
  return startEtcdProcess([hyperkube, "etcd"], options);
}

/** Sends a request to etcd's JSON gateway. */
export async function callEtcd(port: number, call: string, body: object): Promise<Record<string, unknown>> {
  const response = await fetch(`http://127.0.0.1:${port}/v3/${call}`, {
    method: "POST",
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(5_000),
  });
  return (await response.json()) as Record<string, unknown>;
}

/**
 * A server whose files are below a test directory, and whose fake kubelet starts and stops a real etcd when its manifest is added
 * or removed. Everything else is stubbed.
 */
export class LoopbackHost implements Host {
  readonly patience = 1;
  readonly inspect: Host["inspect"] = () => linuxHost.inspect();
  readonly #root: string;
  readonly #hyperkube: string;
  readonly #member: EtcdProcess;
  #etcd: ReturnType<typeof startEtcd> | undefined;

  constructor(root: string, hyperkube: string, member: EtcdProcess) {
    this.#root = root;
    this.#hyperkube = hyperkube;
    this.#member = member;
  }

  at = (path: string): string => join(this.#root, path);
  readFile = (path: string) => linuxHost.readFile(this.at(path));
  list = (directory: string) => linuxHost.list(this.at(directory));
  makeFolder = (path: string, mode: number) => linuxHost.makeFolder(this.at(path), mode);
  link = (from: string, to: string) => linuxHost.link(this.at(from), this.at(to));
  patchFile: Host["patchFile"] = (path, patch) => linuxHost.patchFile(this.at(path), patch);
  empty = (directory: string) => linuxHost.empty(this.at(directory));
  setKernelParameter = () => Promise.resolve(true);
  converse = () => Promise.resolve(undefined);

  async writeFile(path: string, content: string, mode: number): Promise<boolean> {
    const isChanged = await linuxHost.writeFile(this.at(path), content, mode);
    await this.settle();
    return isChanged;
  }

  async move(from: string, to: string): Promise<void> {
    await linuxHost.move(this.at(from), this.at(to));
    await this.settle();
  }

  async remove(path: string): Promise<void> {
    await linuxHost.remove(this.at(path));
    await this.settle();
  }

  async run({ file, args, logPath }: Command, signal: AbortSignal): Promise<CommandResult> {
    if (file === "systemctl") return done;
    if (file === "ctr") {
      const isRunning = this.#etcd !== undefined;
      if (args.includes("tasks"))
        return { ...done, stdout: isRunning ? "TASK PID STATUS\netcd 7 RUNNING" : "" };
      return { ...done, stdout: isRunning && args.some((word) => word.endsWith("==etcd")) ? "etcd" : "" };
    }
    const mapped = args.map((word) => word.replace(/(^|=|unix:\/\/)\/var\//, `$1${this.#root}/var/`));
    const command: readonly string[] = file.startsWith("etcd") ? [this.#hyperkube, file] : [file];
    const [program = "", ...words] = [...command, ...mapped];
    if (logPath !== undefined) {
      const log = { file: this.at(logPath) };
      await linuxHost.makeFolder(dirname(log.file), 0o755);
      const options = { stdout: log, stderr: log, reject: false, cancelSignal: signal } as const;
      const { exitCode } = await execa(program, words, options);
      return { exitCode, stdout: "", stderr: "" };
    }
    const { exitCode, stdout, stderr } = await execa(program, words, { reject: false });
    return { exitCode, stdout, stderr };
  }

  /** Starts or stops etcd according to its manifest, as the kubelet would. */
  async settle(): Promise<void> {
    const isWanted = existsSync(this.at(`${PATHS.manifests}/etcd.yaml`));
    if (isWanted && !this.#etcd) {
      this.#etcd = startEtcd(this.#hyperkube, this.at(PATHS.etcdDirectory), this.#member, [this.#member]);
    } else if (!isWanted && this.#etcd) {
      this.#etcd.kill("SIGTERM");
      await this.#etcd;
      this.#etcd = undefined;
    }
  }

  /** Takes over a member that was started as one of several. */
  adopt(etcd: ReturnType<typeof startEtcd>): void {
    this.#etcd = etcd;
  }

  async stop(): Promise<void> {
    this.#etcd?.kill("SIGKILL");
    await this.#etcd;
  }

  /** Reports the API server as ready if etcd is healthy. */
  async request(): Promise<HttpsResponse> {
    const response = await fetch(`http://127.0.0.1:${this.#member.client}/health`);
    const { health } = (await response.json()) as { health: string };
    return { status: health === "true" ? 200 : 500, body: "" };
  }

  async download({ url, body }: HttpsRequest, { path, decode }: DownloadTarget): Promise<void> {
    const { pathname } = new URL(url);
    const incoming = await new Promise<IncomingMessage>((resolve, reject) => {
      const call = request({ port: this.#member.client, path: pathname, method: "POST" }, resolve);
      call.on("error", reject);
      call.end(body);
    });
    await saveLines(incoming, { path: this.at(path), decode });
  }
}

export async function prepareDirectory(root: string, files: Readonly<Record<string, string>>): Promise<void> {
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await linuxHost.writeFile(join(root, path), content, 0o600);
  }
}
