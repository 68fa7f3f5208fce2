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
});
