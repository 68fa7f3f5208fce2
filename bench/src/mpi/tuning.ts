import type { Lab } from "@cluster-os/lab";
import { meshMtu } from "@cluster-os/mesh";
import { waitFor } from "@cluster-os/std/drivers";
import { execa } from "execa";

const LAB_MTU = 1500;

export interface Setting {
  readonly kind: "mtu" | "sysctl" | "variable";
  readonly name: string;
  readonly value: string;
}

/** Reads the argument of --try. */
export function parseSettings(text: string): readonly Setting[] {
  return text.split(";").map((setting) => {
    const [, name = "", value = ""] = /^([\w.]+)=(.+)$/.exec(setting) ?? [];
    if (name === "mtu" && /^\d+$/.test(value)) return { kind: "mtu", name, value };
    if (name.startsWith("net.")) return { kind: "sysctl", name, value };
    if (/^[A-Z]\w*$/.test(name)) return { kind: "variable", name, value };
    throw new Error(`--try cannot apply "${setting}"; use mtu=BYTES, net.SYSCTL=VALUE or VARIABLE=VALUE`);
  });
}

/** Applies the MTU and the sysctls to all machines, until the result is disposed of. */
export async function tune(lab: Lab, settings: readonly Setting[]): Promise<AsyncDisposable> {
  await using undo = new AsyncDisposableStack();
  for (const { kind, name, value } of settings) {
    if (kind === "mtu") {
      undo.defer(() => setLanMtu(lab, LAB_MTU));
      await setLanMtu(lab, Number(value));
    }
    if (kind !== "sysctl") continue;
    for (const machine of await lab.machines()) {
      const before = (await machine.run(["sysctl", "--values", name])).trim();
      await machine.run(["sysctl", "--write", `${name}=${value}`]);
      undo.defer(async () => void (await machine.run(["sysctl", "--write", `${name}=${before}`])));
    }
  }
  return undo.move();
}

/** Sets the MTU at both ends of every veth pair, and waits until the mesh has followed. */
async function setLanMtu(lab: Lab, mtu: number): Promise<void> {
  const machines = await lab.machines();
  for (const machine of machines) {
    await execa("ip", [
      "-n",
      `cos-${lab.name}-fabric`,
      "link",
      "set",
      `m${machine.number}`,
      "mtu",
      String(mtu),
    ]);
    await machine.run(["ip", "link", "set", "eth0", "mtu", String(mtu)]);
  }
  for (const machine of machines) {
    const follows = async () =>
      Number(await machine.run(["cat", "/sys/class/net/cos0/mtu"])) === meshMtu([mtu]);
    await waitFor(follows, { what: `the mesh MTU of ${machine.name}`, timeoutMs: 90_000, everyMs: 1000 });
  }
}
