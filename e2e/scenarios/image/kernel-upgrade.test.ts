import { mkdtempDisposable } from "node:fs/promises";
import { join } from "node:path";
import { built, Pc, runJob, Site, untilReady } from "@cluster-os/lab-pc";
import { expect } from "chai";
import { buildRepository, serveRepository, useRepository } from "../../support/apt-mirror.ts";
import { brokenKernel, cloudKernel, type OfferedKernel } from "../../support/pc/kernels.ts";
import { createSeed } from "../../support/pc/seed.ts";
import { usePcs } from "../../support/pc/suite.ts";
import { scenario } from "../../support/scenario.ts";
import { ATTEMPT } from "../compat/rollout.ts";

const site = new Site("kernel");
const pc = new Pc(site, "node", 1, "bios", 8192);

const KERNEL_PIN = "99-cluster-os-kernel.cfg";
/** Each check takes CPU time from the services that the test waits for. */
const SELDOM_MS = 20_000;

scenario({ nodes: 0, capabilities: ["shipped-kernel"], needs: ["images"], minutes: 60, diskGib: 10 });

describe("cluster-os upgrade --debian with a new kernel and GRUB", function () {
  usePcs(this, site, [pc]);

  it("starts with a node that is Ready", async () => {
    await pc.reset({ file: built("cluster-os-node.qcow2", "image"), format: "qcow2" });
    await pc.powerOn({ seed: await createSeed(site) });
    await pc.untilSsh();
    await untilReady(pc);
  });

  it("falls back from a kernel that panics, and removes it", async () => {
    const [running, packages] = [await pc.run("uname", "-r"), await kernelPackages()];
    const { release } = await startUpdate((directory) => brokenKernel(directory, running));
    expect(await pc.untilPanic(30)).to.include("Unable to mount root fs");
    await untilFinished("failed");
    expect(await pc.run("uname", "-r")).to.equal(running);
    expect(await kernelPackages()).to.equal(packages);
    expect(await pc.run("cat", "/boot/grub/grub.cfg")).not.to.include(release);
    expect(await untilRollout("stopped")).to.include(`fell back from the new kernel ${release}`);
    await untilReady(pc);
  });

  it("boots a kernel that works, makes it the default, and keeps the previous one", async () => {
    const previous = await pc.run("uname", "-r");
    const { release } = await startUpdate(cloudKernel);
    await pc.untilSerial(`Loading Linux ${release}`, 30);
    await untilFinished("confirmed");
    expect(await pc.run("uname", "-r")).to.equal(release);
    const menu = await pc.run("cat", "/boot/grub/grub.cfg");
    expect(/vmlinuz-(\S+)/.exec(menu)?.[1], "the first entry").to.equal(release);
    expect(menu).to.include(`vmlinuz-${previous}`);
    await untilRollout("done");
    expect(await runJob(pc, "uname", "-r")).to.equal(release);
  });
});

/** Offers a kernel on the router, and starts the command in a unit, because the reboot ends it. */
async function startUpdate(offer: (directory: string) => Promise<OfferedKernel>): Promise<OfferedKernel> {
  await using scratch = await mkdtempDisposable(join(site.directory, "mirror-"));
  const kernel = await offer(scratch.path);
  const repository = await buildRepository(scratch.path, kernel.debs);
  const url = await serveRepository(site.lan, repository);
  await useRepository({ run: (argv) => pc.run(...argv) }, url, repository);
  await pc.run("systemd-run", "cluster-os", "upgrade", "--debian", "--yes");
  return kernel;
}

function kernelPackages(): Promise<string> {
  return pc.run("sh", "-c", "dpkg-query --list 'linux-image-*' | awk '/^ii/ { print $2, $3 }'");
}

/** Waits until upgrade-node has ended, which must be in this phase and with GRUB's usual default. */
async function untilFinished(phase: string): Promise<void> {
  // The property UnitFileState is cached until systemd reloads, which upgrade-node does not request.
  const unit = ["sh", "-c", "systemctl is-enabled cluster-os-upgrade.service || true"];
  await pc.until("the end of the attempt", async () => (await pc.run(...unit)) === "disabled", 40, SELDOM_MS);
  expect(await pc.run("cat", `${ATTEMPT}/phase`), await pc.run("cat", `${ATTEMPT}/log`)).to.equal(phase);
  expect(await pc.run("ls", "/etc/default/grub.d")).not.to.include(KERNEL_PIN);
}

async function untilRollout(state: string): Promise<string> {
  let status = "";
  const hasState = async (): Promise<boolean> => {
    status = (await pc.run("sh", "-c", "cluster-os upgrade status 2>&1 || true")).replaceAll(/\s+/g, " ");
    return status.includes(`Debian update (${state},`);
  };
  await pc.until(`the rollout is ${state}`, hasState, 30, SELDOM_MS);
  return status;
}
