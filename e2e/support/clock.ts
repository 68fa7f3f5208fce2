import type { Machine } from "@cluster-os/lab";

/**
 * What reads the wall clock by the C library. etcd, the API server and the kubelet ask the kernel itself, and so have the host's
 * time, which no machine of the lab may set.
 */
const UNITS = ["cluster-os-bootstrap", "cluster-os-node-agent"];
const OFFSET = "/run/cluster-os-clock";
const SETTINGS = [
  "LD_PRELOAD=/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1",
  `FAKETIME_TIMESTAMP_FILE=${OFFSET}`,
  // Read again each second, so that the clock is set while they run.
  "FAKETIME_CACHE_DURATION=1",
  "DONT_FAKE_MONOTONIC=1",
];

const dropIn = (unit: string): string => `/run/systemd/system/${unit}.service.d/clock.conf`;

/** Gives the machine's daemons a clock that can be set, and starts them anew with it. It shows the host's time at first. */
export async function takeClock(machine: Machine): Promise<void> {
  await setClock(machine, "+0");
  const text = ["[Service]", ...SETTINGS.map((one) => `Environment=${one}`), ""].join("\n");
  for (const unit of UNITS) {
    await machine.run(["mkdir", "--parents", dropIn(unit).replace(/\/[^/]*$/, "")]);
    await machine.run(["tee", dropIn(unit)], { stdin: Buffer.from(text) });
  }
  await restart(machine);
}

/** Sets that clock at once, `offset` off the host's: "+1h", "-1h" or "+0". */
export async function setClock(machine: Machine, offset: string): Promise<void> {
  await machine.run(["tee", OFFSET], { stdin: Buffer.from(`${offset}\n`) });
}

/** Gives them the host's clock again. */
export async function giveClockBack(machine: Machine): Promise<void> {
  await machine.run(["rm", "--force", ...UNITS.map(dropIn), OFFSET]);
  await restart(machine);
}

async function restart(machine: Machine): Promise<void> {
  await machine.run(["systemctl", "daemon-reload"]);
  // Only those that run.
  await machine.run(["systemctl", "try-restart", ...UNITS]);
}
