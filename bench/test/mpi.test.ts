import { expect } from "chai";
import { mpiRows } from "../src/mpi/rows.ts";
import { parseSettings } from "../src/mpi/tuning.ts";

describe("the MPI benchmark", () => {
  it("gives a slower path ratios below 1", () => {
    const bare = [{ latencyUs: 50, gbits: 8, wireguardS: 0 }];
    const mesh = [900, 200, 100].map((latencyUs) => ({ latencyUs, gbits: 4, wireguardS: 2 }));
    const [, row] = mpiRows(new Map(Object.entries({ bare, mesh })));
    expect(row).to.deep.equal(["mesh", "200.0", "4.00", "0.25", "0.50", "2.0"]);
  });

  it("accepts only network settings and variables", () => {
    const kinds = parseSettings("mtu=9000;net.ipv4.tcp_rmem=1 2 3;UCX_TLS=tcp").map(({ kind }) => kind);
    expect(kinds).to.deep.equal(["mtu", "sysctl", "variable"]);
    for (const text of ["mtu=large", "vm.swappiness=1", ""])
      expect(() => parseSettings(text)).to.throw("--try");
  });
});
