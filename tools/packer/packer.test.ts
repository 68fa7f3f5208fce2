import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { parse } from "yaml";
import { REPOSITORY } from "../deb/args.ts";
import { ALL_PACKAGES } from "../deb/packages.ts";

describe("Packer", function () {
  this.timeout(300_000);
  let checkout = "";
  const read = (path: string) => readFileSync(join(checkout, path), "utf8");
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(checkout, path)), { recursive: true });
    writeFileSync(join(checkout, path), text, { mode: 0o755 });
  };
  const run = (script: string, env: Record<string, string> = {}, args: string[] = []) =>
    execa(join(checkout, script), args, {
      env: { PATH: `${checkout}/bin:/usr/sbin:/usr/bin`, HOME: checkout, ...env },
      extendEnv: false,
      reject: false,
      all: true,
    });

  beforeEach(() => {
    checkout = mkdtempSync(join(tmpdir(), "cluster-os-packer-"));
    for (const path of [
      "tools/packer",
      "tools/architecture",
      "tools/deps",
      "tools/root-tree/lib.sh",
      "infra/packer",
      "infra/image",
      "infra/systemd/libexec",
    ]) {
      cpSync(join(REPOSITORY, path), join(checkout, path), { recursive: true });
    }
    write("package.json", '{\n  "version": "1.2.3",\n  "private": true\n}\n');
  });
  afterEach(() => rmSync(checkout, { recursive: true }));

  describe("itself", () => {
    before(function () {
      if (!existsSync("/usr/bin/packer")) this.skip();
    });

    it("accepts the three templates", async () => {
      expect((await run("tools/packer/validate.sh")).all).to.equal(
        "debian: valid\ngpu: valid\nubuntu: valid",
      );
    });

    it("rejects a template with a wrong value", async () => {
      const template = "infra/packer/build.pkr.hcl";
      write(template, read(template).replace('"unsafe"', '"fast"'));
      const { exitCode, all } = await run("tools/packer/validate.sh", { TEMPLATE: "gpu" });
      expect(exitCode).to.equal(1);
      expect(all).to.include("disk cache").and.include("gpu is not valid");
    });
  });

  describe("is started by build.sh", () => {
    // Records the build's inputs instead of running a VM.
    beforeEach(() => {
      for (const name of ALL_PACKAGES) write(`dist/${name}_1.2.3_amd64.deb`, "");
      write("tools/deb/packages.ts", readFileSync(join(REPOSITORY, "tools/deb/packages.ts"), "utf8"));
      write("bin/node", `#!/bin/sh\nexec "${process.execPath}" --no-warnings "$@"`);
      write("base.img", "");
      write("tools/vm-image/build.sh", "#!/bin/sh\necho /tools\n");
      write("bin/id", "#!/bin/sh\necho 0\n");
      write(
        "bin/packer",
        `#!/bin/sh
        { echo "$*"; env; } >call
        cp -r "$PKR_VAR_upload_directory" "$PKR_VAR_seed_directory" .
        mkdir "$PKR_VAR_output_directory" && echo built >"$PKR_VAR_output_directory/image.qcow2"
        exit "\${STATUS:-0}"`,
      );
    });

    for (const [template, kubernetes] of Object.entries({ debian: "kubernetes", ubuntu: "k3s" })) {
      it(`for ${template} with ${kubernetes}, by emulation, and with a key that does not outlive the build`, async () => {
        const { exitCode, all } = await run("tools/packer/build.sh", {
          TEMPLATE: template,
          BASE_IMAGE: "base.img",
        });
        expect(exitCode, all).to.equal(0);
        expect(read("call"))
          .to.include(`-only=qemu.${template}`)
          .and.include("PKR_VAR_accelerator=tcg")
          .and.include("PKR_VAR_base_checksum=sha256:e3b0c442");
        const jupyter = template === "debian" ? ["-jupyter"] : [];
        expect(readdirSync(join(checkout, "upload/debs"))).to.have.members(
          ["", `-${kubernetes}`, "-slurm", "-storage", ...jupyter, "-environments", "-image"].map(
            (name) => `cluster-os${name}_1.2.3_amd64.deb`,
          ),
        );
        const seed = parse(read("seed/user-data")) as { autoinstall?: { "user-data": object } };
        expect(seed.autoinstall?.["user-data"] ?? seed).to.deep.include({
          users: [],
          ssh_authorized_keys: [read("upload/build-key.pub").trim()],
        });
        expect(readdirSync(join(checkout, "dist/packer"))).to.deep.equal([`cluster-os-${template}.qcow2`]);
      });
    }

    it("on the newest Ubuntu server ISO, and not without one", async () => {
      const isos = ["9-live-server", "10-live-server", "11-desktop"];
      const sums = isos.map((iso, at) => `${String(3 - at).repeat(64)} *ubuntu-24.04.${iso}-amd64.iso\n`);
      write("bin/curl", "#!/bin/sh\ncat sums\n");
      write("sums", sums.slice(2).join(""));
      expect((await run("tools/packer/build.sh", { TEMPLATE: "ubuntu" })).stderr).to.include(
        "set BASE_IMAGE",
      );
      expect(existsSync(join(checkout, "call"))).to.equal(false);

      write("sums", sums.join(""));
      await run("tools/packer/build.sh", { TEMPLATE: "ubuntu" });
      expect(read("call").split("\n")).to.include.members([
        "PKR_VAR_base_image=https://releases.ubuntu.com/24.04/ubuntu-24.04.10-live-server-amd64.iso",
        `PKR_VAR_base_checksum=sha256:${"2".repeat(64)}`,
      ]);
    });

    it("and a failure keeps the earlier image", async () => {
      write("dist/packer/cluster-os-debian.qcow2", "earlier");
      expect((await run("tools/packer/build.sh", { BASE_IMAGE: "base.img", STATUS: "1" })).exitCode).to.equal(
        1,
      );
      expect(readdirSync(join(checkout, "dist/packer"))).to.deep.equal(["cluster-os-debian.qcow2"]);
      expect(read("dist/packer/cluster-os-debian.qcow2")).to.equal("earlier");
    });

    it("only with valid settings", async () => {
      rmSync(join(checkout, "dist/cluster-os-k3s_1.2.3_amd64.deb"));
      for (const [env, message] of [
        [{ TEMPLATE: "fedora" }, "one of: debian gpu ubuntu"],
        [{ TEMPLATE: "gpu" }, "make packer-build TEMPLATE=debian"],
        [{ TEMPLATE: "ubuntu" }, "make packer-packages KUBERNETES=k3s"],
        [{ ACCELERATOR: "auto" }, "Use tcg or kvm"],
        [{ NVIDIA_SERIES: "470" }, "Use 535 or 550"],
        [{ BASE_IMAGE: "absent.img" }, "does not exist"],
        [{ BASE_IMAGE: `file://${checkout}/base.img` }, "Set BASE_CHECKSUM"],
      ] as const) {
        const { exitCode, stderr } = await run("tools/packer/build.sh", env);
        expect(stderr).to.include(message);
        expect(exitCode).to.equal(2);
      }
      expect(existsSync(join(checkout, "call"))).to.equal(false);
    });
  });

  describe("has its access removed", () => {
    const KEY = "ssh-ed25519 AAAAbuild packer\n";
    const removeAccess = () =>
      run("infra/packer/guest/remove-access.sh", {}, [join(checkout, "key.pub"), join(checkout, "guest")]);
    beforeEach(() => {
      write("key.pub", KEY);
      write("guest/etc/shadow", "root:*:1::::::\nsshd:!:1::::::\n");
      write("guest/root/.ssh/authorized_keys", KEY);
      write("guest/etc/cloud/cloud.cfg.d/99-installer.cfg", KEY);
    });

    it("from the image", async () => {
      expect((await removeAccess()).exitCode).to.equal(0);
      expect((await execa({ reject: false })`grep -r AAAAbuild ${checkout}/guest`).stdout).to.equal("");
    });

    for (const [path, text, message] of [
      ["home/debian/.ssh/authorized_keys", KEY, "still in /home/debian/.ssh/authorized_keys"],
      ["etc/shadow", "root:*:1::::::\nubuntu:$6$hash:1::::::\n", "account ubuntu"],
      ["etc/ssh/ssh_host_ed25519_key", "x", "ssh_host_ed25519_key is still there"],
    ] as const) {
      it(`or the build fails: ${message}`, async () => {
        write(`guest/${path}`, text);
        const { exitCode, stderr } = await removeAccess();
        expect(exitCode).to.equal(1);
        expect(stderr).to.include(message);
      });
    }
  });
});
