import { expect } from "chai";
import { withOwnName } from "../../src/host/host-name.ts";

const OWN = "127.0.1.1 n-a # cluster-os: this machine";

describe("this machine's own name in /etc/hosts", () => {
  const cases: readonly (readonly [string, string, string])[] = [
    ["is added at the end", "127.0.0.1 localhost\n\n", `127.0.0.1 localhost\n${OWN}\n`],
    [
      "stays where it is, whatever others add",
      `${OWN}\n10.86.0.1 slurmctl\n`,
      `${OWN}\n10.86.0.1 slurmctl\n`,
    ],
    [
      "takes the place of another one",
      `${OWN.replace("n-a", "n-b")}\n::1 localhost\n`,
      `::1 localhost\n${OWN}\n`,
    ],
    ["is there once", `${OWN}\n${OWN}\n::1 localhost\n`, `::1 localhost\n${OWN}\n`],
  ];
  for (const [name, before, after] of cases)
    it(name, () => expect(withOwnName(before, "n-a")).to.equal(after));
});
