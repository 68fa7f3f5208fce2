/** One user's data and running work in every feature, and the checks that they are intact. */
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { findCondition } from "@cluster-os/api";
import type { Lab, Machine } from "@cluster-os/lab";
import type { HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { clusterOs, kubectl, patch } from "../../support/cluster-os.ts";
import { expectPdfExport } from "../../support/everyday.ts";
import { waitForVersion } from "../../support/environments.ts";
import { addHubUser, newPassword, reachHub, WHO_AND_WHERE, type HubAccess } from "../../support/jupyter.ts";
import { repeatAfterOutage } from "../../support/outages.ts";
import { eventually, MINUTE_MS, timed } from "../../support/scenario.ts";
import { jobState, slurmCluster, withController } from "../../support/slurm.ts";
import { runAs, uniqueName } from "../../support/users.ts";
import { writeChannel } from "../environments/channel.ts";
import { applyEnvironment } from "../environments/tiny-environment.ts";
import { apply, PROBE, probe, runningOn } from "../storage/pods.ts";

const ENVIRONMENT = "greeting";
const CLAIM = "notes";
const FIRST_POD = "writer";
const TEXT = "written before the upgrade";
const CREATE_FILES =
  "mkdir -p project && head -c 4M /dev/urandom >project/data && chmod 640 project/data && ln -sf data project/link";
const DESCRIBE_FILES = "stat --format='%N %u:%g %a %s' project/* && sha256sum project/data";

export class UserData {
  readonly #lab: Lab;
  readonly #machines: readonly Machine[];
  readonly #hub: HubAccess;
  readonly #user: HubUser;
  readonly #password: string;
  /** The values that the released cluster reported before the upgrade. */
  readonly #before = { files: "", environment: "", failedJob: "", runningJob: "", pod: "" };

  private constructor(
    lab: Lab,
    machines: readonly Machine[],
    hub: HubAccess,
    user: HubUser,
    password: string,
  ) {
    this.#lab = lab;
    this.#machines = machines;
    this.#hub = hub;
    this.#user = user;
    this.#password = password;
  }

  static async create(lab: Lab): Promise<UserData> {
    // The environment is built and the pod starts while the hub is installed.
    await requestEnvironment(lab, 1);
    const spec = { accessModes: ["ReadWriteMany"], resources: { requests: { storage: "20Mi" } } };
    await apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: CLAIM }, spec });
    await applyPod(FIRST_POD);
    const hub = await reachHub(lab, await lab.machine(1), 10 * MINUTE_MS);
    const password = newPassword();
    const user = await repeatAfterOutage(lab, () => addHubUser(hub, uniqueName("hedy"), password));
    const data = new UserData(lab, await lab.machines(), hub, user, password);
    await data.#fill();
    return data;
  }

  async #fill(): Promise<void> {
    const before = this.#before;
    for (const machine of this.#machines)
      await eventually(`the home on ${machine.name}`, () =>
        this.#shell(`test -O /home/${this.#user.name}`, machine),
      );
    before.files = await this.#shell(`${CREATE_FILES} && ${DESCRIBE_FILES}`);
    await runningOn(FIRST_POD);
    await eventually("a file in the volume", () => probe(FIRST_POD, "write", "/data/text", TEXT));
    before.pod = await describePod();
    before.environment = await waitForVersion(ENVIRONMENT);

    await eventually("accounting", async () => {
      const condition = findCondition((await slurmCluster()).status?.conditions, "AccountingReady");
      expect(condition?.status, condition?.message).to.equal("True");
    });
    // In the releases, a slurmd that was starting when accounting was configured keeps the earlier configuration.
    await withController(async () => (await this.#lab.machine(1)).run(["scontrol", "reconfigure"]));
    before.failedJob = await this.#submit("--wrap='exit 7'");
    await this.expectAccounting();

    await this.#startNotebook("pod");
    await eventually("a cell", () => this.#user.runCell(`text = "${TEXT}"`));
  }

  /** Call it after the pods have started: a loan needs a free core. */
  async startJob(): Promise<void> {
    const everywhere = `--no-requeue --nodes=${this.#machines.length}`;
    this.#before.runningJob = await this.#submit(
      `${everywhere} --wrap='srun --kill-on-bad-exit sleep 14400'`,
    );
    await this.#expectJobRunning();
  }

  /** The files are unchanged on every node, and a write on one node is visible on the others. */
  async expectFiles(): Promise<void> {
    const log = uniqueName("log");
    for (const machine of this.#machines) {
      expect(await this.#shell(DESCRIBE_FILES, machine), machine.name).to.equal(this.#before.files);
      await this.#shell(`echo ${machine.name} >>${log}`, machine);
    }
    expect((await this.#shell(`cat ${log}`)).split("\n")).to.deep.equal(
      this.#machines.map(({ name }) => name),
    );
  }

  /** The pod has not restarted, and still reads its file. */
  async expectVolume(): Promise<void> {
    await eventually("the volume", async () =>
      expect(await probe(FIRST_POD, "read", "/data/text")).to.equal(TEXT),
    );
    expect(await describePod()).to.equal(this.#before.pod);
  }

  /** The job still runs, and a new step of it uses the same build of the environment on every node. */
  async expectJobAndEnvironment(): Promise<void> {
    await this.#expectJobRunning();
    expect(await waitForVersion(ENVIRONMENT, 4 * MINUTE_MS)).to.equal(this.#before.environment);
    await this.#expectGreetings(1, `--jobid=${this.#before.runningJob} --overlap`);
  }

  async expectAccounting(): Promise<void> {
    for (const machine of this.#machines)
      await this.#expectRecord(this.#before.failedJob, "FAILED|7:0", machine);
  }

  /** The password logs in, and the earlier session reaches a kernel that still has its variable. */
  async expectNotebook(): Promise<void> {
    const { name } = this.#user;
    // Without an administrator, the plain login page redirects to the setup page.
    const form = { path: "/hub/login?existing=1", fields: { username: name, password: this.#password } };
    await eventually("the notebook's variable", async () => {
      expect(await this.#user.runCell("print(text)")).to.equal(`${TEXT}\n`);
    });
    await eventually("a login with the password", async () => {
      const result = await this.#hub.client.call("submitForm", { hub: this.#hub.url, user: name, ...form });
      expect(result.session !== undefined, `a session, after status ${result.status}`).to.equal(true);
    });
  }

  /** Sets a time zone, which a new step of the running job then has on every node. */
  async expectNewTimeZone(): Promise<void> {
    await patch("clusterconfiguration", "cluster", { spec: { timeZone: "Asia/Kolkata" } });
    const step = `srun --jobid=${this.#before.runningJob} --overlap date +%z`;
    await eventually("the time zone", async () =>
      expect((await this.#shell(step)).split("\n")).to.deep.equal(this.#machines.map(() => "+0530")),
    );
    await this.#expectJobRunning();
  }

  async expectNewPodReadsVolume(): Promise<void> {
    await applyPod("reader");
    await runningOn("reader");
    await eventually("the volume", async () =>
      expect(await probe("reader", "read", "/data/text")).to.equal(TEXT),
    );
  }

  /** Cancels the running job, which frees the nodes, and runs a new one with a new build of the environment. */
  async expectNewJobAndBuild(): Promise<void> {
    const { runningJob, environment } = this.#before;
    await requestEnvironment(this.#lab, 2);
    await withController(() => this.#shell(`scancel ${runningJob}`));
    await this.#expectRecord(runningJob, "CANCELLED");
    expect(await waitForVersion(ENVIRONMENT, 8 * MINUTE_MS)).to.not.equal(environment);
    await this.expectNewJob();
  }

  /** A job on every node uses the second build of the environment. */
  async expectNewJob(): Promise<void> {
    await this.#expectGreetings(2, "--mem=200M");
  }

  /** Groups are new since 0.1.0, so the accounting script must have restarted. */
  async expectNewGroup(): Promise<void> {
    const [group, { name }] = [uniqueName("physics"), this.#user];
    const { exitCode, stderr } = await clusterOs(["group", "add", group, name]);
    // The project folder needs ACLs, which a ceph-fuse that 0.1.0 started does not have.
    if (exitCode !== 0) expect(stderr).to.include("runs without ACLs; reboot that node");
    const associations = "sacctmgr --noheader --parsable2 show associations format=account,user";
    await eventually("the group's SLURM account", async () =>
      expect((await this.#shell(associations)).split("\n")).to.include(`${group}|${name}`),
    );
  }

  async expectNewNotebooks(): Promise<void> {
    const uid = await this.#shell("id --user");
    for (const [profile, job] of Object.entries({ pod: "none", slurm: "\\d+" })) {
      await this.#user.stop();
      await this.#startNotebook(profile);
      expect(await this.#user.runCell(WHO_AND_WHERE)).to.match(new RegExp(`^${uid} ${job}\\n$`));
      await expectPdfExport(this.#user);
    }
    await this.#user.stop();
  }

  /** Runs a script that has to succeed in the user's login shell. */
  async #shell(script: string, machine = this.#machines[0]): Promise<string> {
    const on = machine ?? expect.fail("the lab has no machine");
    const { exitCode, stdout, stderr } = await runAs(on, this.#user.name, script);
    if (exitCode !== 0)
      throw new Error(`${script} exited with ${exitCode} on ${on.name}:\n${stdout}${stderr}`);
    return stdout.trim();
  }

  #submit(options: string): Promise<string> {
    return withController(() => this.#shell(`sbatch --parsable --mem=200M --output=/dev/null ${options}`));
  }

  async #expectJobRunning(): Promise<void> {
    const machine = await this.#lab.machine(1);
    await timed("the job runs", async () => (await jobState(machine, this.#before.runningJob)) === "RUNNING");
  }

  #expectRecord(job: string, outcome: string, machine?: Machine): Promise<void> {
    return eventually(`the record of job ${job}`, async () => {
      const sacct = `sacct --allocations --noheader --parsable2 --format=User,State,ExitCode --jobs=${job}`;
      expect(await this.#shell(sacct, machine)).to.include(`${this.#user.name}|${outcome}`);
    });
  }

  async #expectGreetings(version: number, options: string): Promise<void> {
    const { length } = this.#machines;
    const srun = `timeout 300 srun ${options} --nodes=${length} --ntasks-per-node=1 greet`;
    const printed = await withController(() => this.#shell(`module load ${ENVIRONMENT} && ${srun}`));
    expect(printed.split("\n")).to.deep.equal(Array<string>(length).fill(`${ENVIRONMENT} ${version}`));
  }

  #startNotebook(profile: string): Promise<void> {
    return repeatAfterOutage(this.#lab, async (isRepeat) => {
      if (isRepeat) await this.#user.stop();
      await this.#user.start(profile);
    });
  }
}

/** Publishes a version of a tiny conda package on the router, and makes it the environment's content. */
async function requestEnvironment(lab: Lab, version: number): Promise<void> {
  await using directory = await mkdtempDisposable(join(tmpdir(), "cluster-os-channel-"));
  await writeChannel(directory.path, ENVIRONMENT, { version });
  const channel = await lab.router().serve(ENVIRONMENT, directory.path);
  const file = `channels:\n  - ${channel}/\ndependencies:\n  - greeter ${version}.*\n`;
  await eventually("the environment is applied", () => applyEnvironment(ENVIRONMENT, file));
}

function applyPod(name: string): Promise<void> {
  const containers = [{ ...PROBE, volumeMounts: [{ name: "data", mountPath: "/data" }] }];
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: CLAIM } }];
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { name }, spec: { containers, volumes } };
  return eventually(`the pod ${name} is applied`, () => apply(pod));
}

function describePod(): Promise<string> {
  const fields = "{.metadata.uid} {.status.containerStatuses[0].containerID}";
  return kubectl("get", "pod", FIRST_POD, `--output=jsonpath=${fields}`);
}
