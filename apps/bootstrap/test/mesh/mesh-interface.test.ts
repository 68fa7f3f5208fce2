import { expect } from "chai";
import { InMemoryWireGuard } from "@cluster-os/mesh";
import { silentLogger } from "@cluster-os/std";
import {
  chooseImplementation,
  observeMesh,
  MESH_INTERFACE,
  openMeshInterface,
  type MeshInterface,
  type MeshSituation,
} from "../../src/mesh/interface.ts";

describe("the choice of WireGuard implementation", () => {
  const nothing: MeshSituation = { isInKernel: false, isInUserspace: false, kernelHasWireGuard: false };
  const cases: readonly {
    readonly name: string;
    readonly seen: Partial<MeshSituation>;
    readonly expected: MeshInterface["implementation"];
  }[] = [
    { name: "a kernel without WireGuard", seen: {}, expected: "userspace" },
    { name: "a kernel with WireGuard", seen: { kernelHasWireGuard: true }, expected: "kernel" },
    {
      name: "bootstrap restarted while the kernel device is in use",
      seen: { kernelHasWireGuard: true, isInKernel: true },
      expected: "kernel",
    },
    {
      name: "bootstrap restarted while the userspace daemon is in use, and the kernel now has WireGuard",
      seen: { kernelHasWireGuard: true, isInUserspace: true },
      expected: "userspace",
    },
    {
      name: "the kernel device is in use, and the userspace daemon was started manually",
      seen: { kernelHasWireGuard: true, isInKernel: true, isInUserspace: true },
      expected: "kernel",
    },
  ];
  for (const { name, seen, expected } of cases) {
    it(`${name}: ${expected}`, () =>
      expect(chooseImplementation({ ...nothing, ...seen })).to.equal(expected));
  }
});

describe("the mesh interface", () => {
  const signal = AbortSignal.timeout(5_000);
  const same = (key: Uint8Array): Uint8Array => key;

  /** Simulates a host with or without WireGuard in its kernel, and records the actions on it. */
  function fakeHost({ hasWireGuard, isBroken = false }: { hasWireGuard: boolean; isBroken?: boolean }) {
    const kernel = new InMemoryWireGuard([], same);
    const actions: string[] = [];
    let isRunning = false;
    const options = {
      kernel,
      userspace: new InMemoryWireGuard([MESH_INTERFACE], same),
      link: {
        addWireGuard: async (name: string) => {
          actions.push(`add ${name}`);
          Object.assign(kernel, { list: () => Promise.resolve([name]) });
        },
      },
      kernelHasWireGuard: () =>
        isBroken ? Promise.reject(new Error("the addon is not there")) : Promise.resolve(hasWireGuard),
      daemon: {
        isRunning: () => Promise.resolve(isRunning),
        start: async () => {
          actions.push("start");
          isRunning = true;
        },
        stop: async () => void actions.push("stop"),
      },
      logger: silentLogger,
    };
    return { options, actions };
  }

  it("is created in the kernel, once", async () => {
    const { options, actions } = fakeHost({ hasWireGuard: true });
    const mesh = await openMeshInterface(options);
    expect(mesh).to.include({ implementation: "kernel", device: options.kernel });
    await mesh.ensure(signal);
    await mesh.ensure(signal);
    expect(actions).to.deep.equal([`add ${MESH_INTERFACE}`]);
    const again = await openMeshInterface(options);
    expect(again.implementation).to.equal("kernel");
    await again.remove(signal);
    expect(actions).to.have.length(1);
  });

  it("runs in userspace, and stays there when the kernel gains WireGuard", async () => {
    const { options, actions } = fakeHost({ hasWireGuard: false });
    const mesh = await openMeshInterface(options);
    expect(mesh).to.include({ implementation: "userspace", device: options.userspace });
    await mesh.ensure(signal);
    const upgraded = { ...options, kernelHasWireGuard: () => Promise.resolve(true) };
    expect((await openMeshInterface(upgraded)).implementation).to.equal("userspace");
    await mesh.remove(signal);
    expect(actions).to.deep.equal(["start", "stop"]);
  });

  it("runs in userspace if the kernel cannot be queried", async () => {
    const { options } = fakeHost({ hasWireGuard: true, isBroken: true });
    expect((await openMeshInterface(options)).implementation).to.equal("userspace");
  });
});

describe("observing the mesh", () => {
  const same = (key: Uint8Array): Uint8Array => key;
  const observe = (names: readonly string[]) =>
    observeMesh({ implementation: "userspace", device: new InMemoryWireGuard(names, same) });

  it("returns its device", async () => {
    const { mesh, error } = await observe([MESH_INTERFACE]);
    expect(error).to.equal(undefined);
    expect(mesh?.device.name).to.equal(MESH_INTERFACE);
  });

  it("returns an error when the userspace daemon is gone", async () => {
    const { mesh, error } = await observe([]);
    expect(mesh).to.equal(undefined);
    expect(error).to.include(MESH_INTERFACE);
  });
});
