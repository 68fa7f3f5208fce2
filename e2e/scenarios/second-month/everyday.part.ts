/** What users expect of any Linux server: tools, locales, X11, the libraries of wheels, and a PDF of a notebook. */
import { createReadStream } from "node:fs";
import { mkdtempDisposable, readdir, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FRONT_DOOR_URL } from "@cluster-os/api";
import type { HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { execa } from "execa";
import { expectPdfExport, writeReport } from "../../support/everyday.ts";
import { addHubUser, lanAddressOf, newPassword } from "../../support/jupyter.ts";
import { MINUTE_MS } from "../../support/scenario.ts";
import { runAs, sshCommand, uniqueName } from "../../support/users.ts";
import { launchChromium } from "../jupyter/chromium.ts";
import { exportThroughMenu, logIn } from "../jupyter/pages.ts";
import type { SecondMonth } from "./cluster.ts";

const PDF = join(import.meta.dirname, "../../../dist/logs/report.pdf");
const OPENCV = "opencv-python==5.1.0.95";
const KERNEL_PYTHON = "/usr/lib/cluster-os/jupyter/kernel/bin/python";
const LOCALES = [
  ...["LANG=en_US.UTF-8", "LANG=de_DE.UTF-8", "LANG=C", "LC_CTYPE=UTF-8"],
  ...["LC_ALL=en_DE.UTF-8", "LC_ALL=de_DE.ISO-8859-1", "LC_TIME=sv_SE.UTF-8", "NO_COLOR=1"],
];
/** Each command, and what it prints. */
const TOOLS: Readonly<Record<string, string>> = {
  "man sbatch": "Submit a batch script",
  "vim --version": "Huge version",
  "zsh -c 'echo $ZSH_NAME'": "zsh",
  "cmake -E echo built": "built",
  "gdb --batch -ex 'print 6 * 7'": "= 42",
  "zip -q - /etc/passwd | cat >a.zip; file a.zip": "Zip archive",
  "screen -Dm sh -c 'echo $STY >sty'; grep -c . sty": "1",
  "strace -e trace=execve true 2>&1": "execve(",
};

export function everyday(cluster: SecondMonth): void {
  const ssh = (...options: readonly string[]): Promise<string[]> =>
    sshCommand(cluster.lab, cluster.user, cluster.first.machine, ...options);

  describe("everyday use", () => {
    it("the manual pages and the everyday tools work", async () => {
      for (const [command, output] of Object.entries(TOOLS))
        expect(await cluster.asUser(cluster.first, "bash", "-c", command), command).to.include(output);
    });

    it("every locale of a laptop gives UTF-8 without warnings, in a shell and in a job", async () => {
      const check = "locale charmap; perl -e 1";
      for (const locale of LOCALES) {
        const script = `exec 2>&1; bash -c '${check}'; srun --quiet --mem=64 bash -c '${check}'`;
        const output = await cluster.lab.laptop().run([...(await ssh(`-oSetEnv=${locale}`)), script]);
        expect(output, locale).to.equal("UTF-8\nUTF-8\n");
      }
    });

    it("ssh -X connects a program on a node to the laptop's display", async () => {
      const client = `python3 -c 'import ctypes; ctypes.CDLL("libX11.so.6").XOpenDisplay(None)'`;
      // The option is the default of Debian's and Ubuntu's clients.
      const command = [...(await ssh("-X", "-oForwardX11Trusted=yes")), client];
      const display = ["python3", join(import.meta.dirname, "x-display.py")];
      expect(await cluster.lab.laptop().run([...display, ...command])).to.equal("MIT-MAGIC-COOKIE-1\n");
    });

    it("a notebook in a SLURM job exports a PDF", async () => {
      await expectPdfExport(await cluster.notebook("slurm"));
    });

    describe("in a notebook pod", () => {
      const password = newPassword();
      let user: HubUser;
      before("a user starts it", async () => {
        user = await addHubUser(cluster.hub, uniqueName("ada"), password);
        await user.start("pod");
      });
      after(() => user.stop());

      it("Chromium exports a PDF with a plot through the menu", async () => {
        await writeReport(user);
        await using chromium = await launchChromium({
          networkNamespace: await cluster.lab.laptop().networkNamespace(),
          address: await lanAddressOf(cluster.first.machine),
          caFile: cluster.hub.caFile,
        });
        const page = await chromium.newPage();
        page.setDefaultTimeout(MINUTE_MS * cluster.slowness);
        await page.goto(FRONT_DOOR_URL);
        expect(await logIn(page, user.name, password)).to.deep.equal([]);
        await page.goto(`${FRONT_DOOR_URL}/user/${user.name}/lab/tree/report.ipynb`);
        const entries = await exportThroughMenu(page, "PDF", PDF);
        expect(entries.filter((entry) => /pdf|png|web/i.test(entry))).to.deep.equal(["PDF"]);
        expect(
          /^%PDF-.*\/Subtype ?\/Image/s.test(await readFile(PDF, "latin1")),
          "a PDF with a plot",
        ).to.equal(true);
      });

      it("opencv-python imports, and also in a job", async () => {
        const { machine } = cluster.first;
        await using wheels = await mkdtempDisposable(join(tmpdir(), "opencv-"));
        await execa`python3 -m venv ${wheels.path}/venv`;
        await execa`${wheels.path}/venv/bin/pip download --no-deps --only-binary=:all: --dest=${wheels.path} ${OPENCV}`;
        const wheel = (await readdir(wheels.path)).find((name) => name.endsWith(".whl")) ?? "";
        const stdin = createReadStream(join(wheels.path, wheel));
        await machine.run(
          ["runuser", "-u", user.name, "--", "dd", `of=/home/${user.name}/${wheel}`, "bs=1M"],
          { stdin },
        );
        const use = "import cv2; print(cv2.getStructuringElement(cv2.MORPH_RECT, (2, 3)).sum())";
        expect(await user.runCell("%pip install --no-index --find-links=. opencv-python")).to.include(
          "Successfully",
        );
        expect(await user.runCell(use)).to.equal("6\n");
        const { stdout, stderr } = await runAs(
          machine,
          user.name,
          `srun --mem=256 ${KERNEL_PYTHON} -c '${use}'`,
        );
        expect(stdout, stderr).to.equal("6\n");
      });
    });
  });
}
