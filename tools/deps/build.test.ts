import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { ScratchCheckout } from "../test/scratch-checkout.ts";

const GO_CACHES = ".cache/cluster-os/go-caches";
const FILL_GO_CACHES = 'mkdir -p "$GOCACHE" "$GOMODCACHE/module" && chmod a-w "$GOMODCACHE/module"';
/** Holds a lock until it is stopped. */
const HANG = "mktemp >temporary; flock running sh -c 'touch started; sleep 90'";
const AFTER_START = "until [ -e started ]; do sleep 0.1; done";

describe("building the packages", function () {
  this.timeout(60_000);
  let checkout: ScratchCheckout;
  const exists = (path: string): boolean => existsSync(join(checkout.path, path));
  const lines = (path: string): string[] =>
    readFileSync(join(checkout.path, path), "utf8").trim().split("\n");
  const step = (name: "kube" | "root-tree", body: string): void =>
    checkout.script(`tools/${name}/build.sh`, `[ "$1" != --path ] || exit 0; ${body}`);

  beforeEach(() => {
    checkout = new ScratchCheckout();
    for (const name of ["kube", "root-tree"] as const) step(name, `sleep 0.5; echo ${name} >>built`);
    checkout.script("bin/go", "false");
    checkout.script(
      "bin/node",
      `case "$*" in
        *packages.ts*) printf '%s\\n' cluster-os-kubernetes cluster-os \${3:+cluster-os-jupyter} ;;
        *) echo "\${@: -1}" | tee -a built ;;
      esac`,
    );
  });
  afterEach(() => checkout.remove());

  it("builds each package after its parts, and prints the packages", async () => {
    const { exitCode, output } = await checkout.run("tools/deps/build.sh 2>progress");
    expect(exitCode).to.equal(0);
    expect(output.split("\n")).to.deep.equal(["cluster-os-kubernetes", "cluster-os", "cluster-os-jupyter"]);
    const before = (name: string): string[] => lines("built").slice(0, lines("built").indexOf(name));
    expect(before("cluster-os-kubernetes")).to.include.members(["kube", "root-tree", "coredns"]);
    expect(before("cluster-os")).to.include.members(["root-tree", "helm", "addons", "nvidia-toolkit"]);
    expect(before("cluster-os-jupyter")).to.include.members(["helm", "jupyter"]);
  });

  it("builds only the features of a lab", async () => {
    await checkout.run("tools/deps/build.sh --lab storage");
    expect(lines("built")).to.include.members(["cluster-os", "cluster-os-storage"]);
    expect(lines("built").join()).not.to.match(/jupyter|mirror/);
    await checkout.run("tools/deps/build.sh --lab storage environments");
    expect(lines("built")).to.include("tools/lab-mirror/build.ts");
  });

  it("leaves out the Debian trees for a user other than root", async () => {
    checkout.script("bin/id", "echo 1000");
    expect((await checkout.run("tools/deps/build.sh")).exitCode).to.equal(0);
    expect(lines("built")).to.include("cluster-os-jupyter").and.not.include("root-tree");
    expect(lines("built")).not.to.include("jupyter");
  });

  it("shows a long step with its number, the number of steps and the elapsed time", async () => {
    step("kube", "until grep -q Kubernetes progress; do sleep 0.1; done");
    await checkout.run("tools/deps/build.sh 2>progress");
    const progress = lines("progress").join("\n");
    expect(progress).to.match(/^\[\d+\/14\] \d+:\d\d Building Kubernetes$/m);
    expect(progress).to.match(/^\[\d+\/14\] \d+:\d\d Built Kubernetes in \d+ s$/m);
  });

  for (const [failing, other] of [
    ["root-tree", "kube"],
    ["kube", "root-tree"],
  ] as const) {
    it(`reports a failure of ${failing} without waiting for ${other}, and stops that build`, async () => {
      step(other, HANG);
      step(failing, `${AFTER_START}; echo no mirror; exit 7`);
      const { exitCode, output } = await checkout.run("tools/deps/build.sh");
      expect(exitCode).to.equal(7);
      expect(output).to.include("no mirror").and.include(`${failing}.log`);
      expect((await checkout.run("flock --nonblock running true")).exitCode).to.equal(0);
    });
  }

  for (const signal of ["INT", "TERM", "HUP"]) {
    it(`leaves only Go's caches after SIG${signal}, and removes them once it has succeeded`, async () => {
      step("kube", `${FILL_GO_CACHES}; touch "$GOTMPDIR/object"; ${HANG}`);
      step("root-tree", `${AFTER_START}; kill -${signal} "$(cat pid)"`);
      expect((await checkout.run("echo $$ >pid; exec tools/deps/build.sh")).exitCode).to.equal(130);
      expect((await checkout.run("flock --nonblock running true")).exitCode).to.equal(0);
      expect(existsSync(lines("temporary").join())).to.equal(false);

      step("kube", '[ -d "$GOMODCACHE/module" ] && rmdir "$GOTMPDIR"');
      step("root-tree", "true");
      expect((await checkout.run("tools/deps/build.sh")).exitCode).to.equal(0);
      expect(readdirSync(join(checkout.path, GO_CACHES, ".."))).to.deep.equal(["go-caches.lock"]);
    });
  }

  it("keeps Go's caches if the user named them, or another build is using them", async () => {
    step("kube", FILL_GO_CACHES);
    await checkout.run("GOCACHE=$PWD/own GOMODCACHE=$PWD/modules tools/deps/build.sh");
    expect(["own", "modules/module", GO_CACHES].map(exists)).to.deep.equal([true, true, false]);
    const { exitCode } = await checkout.run(`flock --shared ${GO_CACHES}.lock tools/deps/build.sh`);
    expect([exitCode, exists(GO_CACHES)]).to.deep.equal([0, true]);
  });
});
