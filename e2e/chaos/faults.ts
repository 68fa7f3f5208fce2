import type { Lab, Machine } from "@cluster-os/lab";
import { removeFakeClock, setClock, installFakeClock } from "../support/clock.ts";
import { signalProgram, thaw } from "../support/programs.ts";
import { SERVER, SmallDisk } from "../support/small-disk.ts";
import type { Fault } from "./schedule.ts";

/** An injected fault. */
export interface Injected {
  /** False if the target daemon does not run on that machine. */
  readonly isHit: boolean;
  /** Reverts the fault. Call it only once. */
  readonly undo: () => Promise<void>;
}

/** Injects a fault. */
export async function inject(lab: Lab, fault: Fault): Promise<Injected> {
  switch (fault.kind) {
    case "power-cut": {
      const machines = await machinesOf(lab, fault.machines);
      await Promise.all(machines.map((machine) => machine.kill()));
      return {
        isHit: true,
        undo: async () => void (await Promise.all(machines.map((machine) => powerUp(machine)))),
      };
    }
    case "partition":
      await lab.partition(fault.sides);
      return { isHit: true, undo: () => lab.heal() };
    case "kill": {
      const pids = await signalProgram(await machineOf(lab, fault.machine), fault.daemon, "KILL");
      return { isHit: pids.length > 0, undo: () => Promise.resolve() };
    }
    case "freeze": {
      const machine = await machineOf(lab, fault.machine);
      const pids = await signalProgram(machine, fault.daemon, "STOP");
      return { isHit: pids.length > 0, undo: () => thaw(machine, pids) };
    }
    case "full-disk": {
      const disk = await SmallDisk.moveIn(await machineOf(lab, fault.machine), SERVER);
      await disk.fill();
      return {
        isHit: true,
        undo: async () => {
          await disk.free();
          await disk.moveOut();
        },
      };
    }
    case "clock": {
      const machine = await machineOf(lab, fault.machine);
      await installFakeClock(machine);
      await setClock(machine, fault.offset);
      return { isHit: true, undo: () => removeFakeClock(machine) };
    }
  }
}

async function powerUp(machine: Machine): Promise<void> {
  await machine.start();
  await machine.waitBooted();
}

async function machinesOf(lab: Lab, numbers: readonly number[]): Promise<readonly Machine[]> {
  return (await lab.machines()).filter(({ number }) => numbers.includes(number));
}

async function machineOf(lab: Lab, number: number): Promise<Machine> {
  const [machine] = await machinesOf(lab, [number]);
  if (!machine) throw new Error(`the lab has no machine m${number}`);
  return machine;
}
