import type { Machine } from "@cluster-os/lab";

/**
 * The units that read the wall clock through libc. etcd, the API server and the kubelet call the kernel directly, so they see the
 * host's time, which no lab machine may set.
 */
const UNITS = ["cluster-os-bootstrap", "cluster-os-node-agent"];
const OFFSET = "/run/cluster-os-clock";
const SETTINGS = [
  "LD_PRELOAD=/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1",
  `FAKETIME_TIMESTAMP_FILE=${OFFSET}`,
  // Reread the offset every second, so that the clock can be changed while the daemons run.
  "FAKETIME_CACHE_DURATION=1",
  "DONT_FAKE_MONOTONIC=1",
];

const dropIn = (unit: string): string => `/run/systemd/system/${unit}.service.d/clock.conf`;

/** Restarts the machine's daemons with a fake clock, which initially shows the host's time. */
export async function installFakeClock(machine: Machine): Promise<void> {
  await setClock(machine, "+0");
  const text = ["[Service]", ...SETTINGS.map((one) => `Environment=${one}`), ""].join("\n");
  for (const unit of UNITS) {
    await machine.run(["mkdir", "--parents", dropIn(unit).replace(/\/[^/]*$/, "")]);
    await machine.run(["tee", dropIn(unit)], { stdin: Buffer.from(text) });
  }
  await restart(machine);
}

/** Steps the fake clock to `offset` from the host's: "+1h", "-1h" or "+0". */
export async function setClock(machine: Machine, offset: string): Promise<void> {
  await machine.run(["tee", OFFSET], { stdin: Buffer.from(`${offset}\n`) });
}

/** Restarts the daemons with the host's clock. */
export async function removeFakeClock(machine: Machine): Promise<void> {
  await machine.run(["rm", "--force", ...UNITS.map(dropIn), OFFSET]);
  await restart(machine);
}

async function restart(machine: Machine): Promise<void> {
  await machine.run(["systemctl", "daemon-reload"]);
  // try-restart leaves stopped units stopped.
  await machine.run(["systemctl", "try-restart", ...UNITS]);
}
