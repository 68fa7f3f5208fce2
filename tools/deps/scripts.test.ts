import { expect } from "chai";
import { ScratchCheckout } from "../test/scratch-checkout.ts";

describe("setting up a host", function () {
  this.timeout(60_000);
  let checkout: ScratchCheckout;
  beforeEach(() => void (checkout = new ScratchCheckout()));
  afterEach(() => checkout.remove());

  it("finds the programs in sbin after a plain su, in make and in the scripts", async () => {
    const make = await checkout.run("make --eval 'find: ; @command -v chroot' find");
    expect(make.output).to.match(/bin\/chroot$/);
    checkout.script("bin/apt-get", "command -v ldconfig; false");
    expect((await checkout.run("tools/deps/install.sh")).output).to.include("sbin/ldconfig");
  });

  it("forbids apt to remove packages, and accepts Docker's runc", async () => {
    checkout.script("bin/runc", "true");
    const { exitCode, output } = await checkout.run("tools/deps/podman.sh");
    expect(exitCode).to.equal(1);
    expect(output).to.match(/apt-get install .*--no-remove .* podman/);
    expect(output).to.include("install these yourself").and.not.include("runc");
  });

  for (const [failing, other] of [
    ["root-tree", "kube"],
    ["kube", "root-tree"],
  ] as const) {
    it(`reports a failure of ${failing} without waiting for ${other}, and stops that build`, async () => {
      checkout.script(`tools/${other}/build.sh`, "flock running sh -c 'touch started; sleep 90'");
      checkout.script(
        `tools/${failing}/build.sh`,
        "until [ -e started ]; do sleep 0.1; done; echo no mirror; exit 7",
      );
      const { exitCode, output } = await checkout.run("tools/deps/build.sh");
      expect(exitCode).to.equal(7);
      expect(output).to.include("no mirror").and.include(`${failing}.log`);
      expect((await checkout.run("flock running true")).exitCode).to.equal(0);
    });

    it(`builds the packages only after a slower ${other}`, async () => {
      checkout.script(`tools/${failing}/build.sh`, "true");
      checkout.script(`tools/${other}/build.sh`, "sleep 0.5; echo core >built");
      checkout.script("bin/node", "cat built");
      const { exitCode, output } = await checkout.run("tools/deps/build.sh");
      expect(exitCode, output).to.equal(0);
      expect(output).to.match(/^core$/m);
    });
  }
});
