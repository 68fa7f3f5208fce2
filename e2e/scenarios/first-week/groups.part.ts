import { readFile } from "node:fs/promises";
import type { Lab, Machine } from "@cluster-os/lab";
import type { HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { kubectl, must } from "../../support/cluster-os.ts";
import { newPassword, reachHub } from "../../support/jupyter.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { withController } from "../../support/slurm.ts";
import { laptopKey, runAs, ssh, uniqueName } from "../../support/users.ts";

const SRUN = "srun --quiet --immediate=60 --time=2 --mem=50M";

export function groups(lab: Lab): void {
  describe("a group's project folder", () => {
    const [student, outsider, group] = [uniqueName("ada.lovelace"), uniqueName("eve"), uniqueName("physics")];
    const folder = `/shared/${group}`;
    const inHub = new Map<string, HubUser>();
    let login: Machine, other: Machine;

    /** Each runs a script without single quotes as a user, and returns its output. */
    const ways: Record<string, (user: string, script: string) => Promise<string>> = {
      ssh: (user, script) => ssh(lab, user, login, script),
      job: (user, script) => withController(() => ssh(lab, user, login, `${SRUN} sh -c '${script}'`)),
      async pod(name, script) {
        const user = inHub.get(name) ?? expect.fail(`${name} is not logged in`);
        await user.start("pod");
        return user
          .runCell(`import subprocess; print(subprocess.getoutput('${script}'))`)
          .finally(() => user.stop());
      },
    };
    async function asGrace(script: string): Promise<string> {
      const { stdout, stderr } = await runAs(other, "grace", script);
      return stdout + stderr;
    }

    before("a student and an outsider are imported", async () => {
      [login, other] = [await lab.machine(1), await lab.machine(2)];
      const key = (await readFile(`${await laptopKey(lab)}.pub`, "utf8")).trim();
      const input = `user name,group,ssh key\n${student},${group},${key}\n${outsider},,${key}\n`;
      const { users } = JSON.parse(await must(["user", "import", "-", "-o", "json"], { input })) as {
        readonly users: readonly { readonly name: string; readonly passwordLink: string }[];
      };
      expect(await must(["group", "add-member", group, "grace"])).to.include(folder);
      const { url, client } = await reachHub(lab, login, MINUTE_MS);
      for (const { name, passwordLink } of users)
        inHub.set(name, await client.redeemLink(url, name, passwordLink, newPassword()));
    });

    after("they are removed", async () => {
      await kubectl("delete", "clusteruser", student, outsider, "--ignore-not-found");
      await kubectl("delete", "clustergroup", group, "--ignore-not-found");
      await login.run(["rm", "-rf", "--one-file-system", folder]);
    });

    for (const [way, run] of Object.entries(ways)) {
      it(`${way}: the student writes, a second member changes her files, and an outsider is denied`, async () => {
        const path = `${folder}/${way}`;
        const write = `exec 2>&1; id; umask 077; mkdir ${path}; echo one >${path}/notes; stat -c %G:%a ${path}/notes`;
        expect(await run(student, write)).to.include(`${group}:660`);
        expect(await asGrace(`cd ${path} && touch new && echo two >>notes && cat notes`)).to.equal(
          "one\ntwo\n",
        );
        const denied = await run(outsider, `exec 2>&1; cat ${path}/notes; touch ${folder}/new; id`);
        expect(denied.match(/Permission denied/g) ?? [], denied).to.have.length(2);
      });
    }

    it("only a member's job counts for the SLURM account", async () => {
      const accountOf = async (user: string) =>
        (await ssh(lab, user, login, `${SRUN} --account=${group} printenv SLURM_JOB_ACCOUNT`)).trim();
      const isKnown = async () =>
        expect(await login.run(["sshare", "--all", "--parsable2"])).to.include(`${group}|${student}|`);
      await eventually("the account", isKnown, MINUTE_MS);
      expect([await accountOf(student), await accountOf(outsider)]).to.deep.equal([group, "users"]);
    });

    it("the quota stops a member", async () => {
      await must(["group", "quota", group, "20Mi"]);
      const write = `cd ${folder} && dd if=/dev/zero of=big bs=1M count=60 conv=fsync; rm -f big`;
      await eventually(
        "the quota",
        async () => expect(await asGrace(write)).to.include("Disk quota exceeded"),
        MINUTE_MS,
      );
    });

    it("removing the group revokes the access and keeps the files", async () => {
      await must(["group", "remove", group]);
      await eventually(
        "no access",
        async () => expect(await asGrace(`ls ${folder}`)).to.include("Permission denied"),
        MINUTE_MS,
      );
      expect(await login.run(["cat", `${folder}/ssh/notes`])).to.equal("one\ntwo\n");
    });
  });
}
