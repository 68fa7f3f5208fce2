import { expect } from "chai";
import { machineConnections } from "../src/fuse.ts";

const mount = (minor: number, path: string, type: string) =>
  `812 790 0:${minor} / ${path} rw,relatime shared:7 - ${type} ceph-fuse rw,user_id=0\n`;

describe("machineConnections", () => {
  it("finds each ceph-fuse mount of a machine once", () => {
    const table = mount(91, "/srv/cluster-os", "fuse.ceph-fuse") + mount(91, "/home", "fuse.ceph-fuse");
    expect(machineConnections([table, table], "")).to.deep.equal(["91"]);
  });

  it("skips the host's mounts and other file systems", () => {
    const host = mount(40, "/mnt/ceph", "fuse.ceph-fuse");
    const table = host + mount(41, "/mnt/remote", "fuse.sshfs") + mount(42, "/run", "tmpfs");
    expect(machineConnections([table], host)).to.deep.equal([]);
  });
});
