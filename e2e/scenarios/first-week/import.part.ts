import { readFile, rm, writeFile } from "node:fs/promises";
import type { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, kubectl, must, namesOf } from "../../support/cluster-os.ts";
import { newPassword, reachHub } from "../../support/jupyter.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { laptopKey, ssh, uniqueName } from "../../support/users.ts";

export function userImport(lab: Lab): void {
  describe("importing a class", () => {
    const [emmy, lise, windows, group] = [
      uniqueName("emmy.n"),
      uniqueName("lise.m"),
      uniqueName("win"),
      uniqueName("class"),
    ];
    const input = `\uFEFFPhysics 101;\r\n;\r\nName;E-mail\r\nNoether, Emmy;${emmy}@example.org\r\nLise Meitner;${lise}@example.org\r\n`;
    const command = ["user", "import", "-", "--group", group];
    const password = newPassword();
    let printed = "";
    const linkOf = (name: string): string =>
      new RegExp(`^${name} +(https:\\S+)`, "m").exec(printed)?.[1] ??
      expect.fail(`no link for ${name} in: ${printed}`);

    after("the class is removed", async () => {
      await kubectl("delete", "clusteruser", emmy, lise, windows, "--ignore-not-found");
      await kubectl("delete", "clustergroup", group, "--ignore-not-found");
    });

    it("a dry run and a bad row add no user", async () => {
      expect(await must([...command, "--dry-run"], { input }))
        .to.include("2 to add")
        .and.include("Emmy Noether");
      const { exitCode, stderr } = await clusterOs(command, { input: `${input}No Address;\r\n` });
      expect(exitCode, stderr).to.equal(1);
      expect(stderr).to.include("row 6");
      expect(await namesOf("clusterusers")).not.to.include(emmy);
    });

    it("a printed link sets a password, and the student is in the group", async () => {
      printed = await must(command, { input });
      const machine = await lab.machine(1);
      const { url, client } = await reachHub(lab, machine, MINUTE_MS);
      await client.redeemLink(url, emmy, linkOf(emmy), password);
      const isMember = async (): Promise<void> => {
        expect(await machine.run(["id", "-Gn", emmy])).to.include(group);
      };
      await eventually("the membership", isMember, MINUTE_MS);
    });

    it("a repeat keeps the password and the unused link", async () => {
      expect(await must(command, { input })).to.include("no new links");
      const { url, client } = await reachHub(lab, await lab.machine(1), MINUTE_MS);
      const form = { path: "/hub/login?existing=1", fields: { username: emmy, password } };
      const { session, status } = await client.call("submitForm", { hub: url, user: emmy, ...form });
      expect(session !== undefined, `a session, after status ${status}`).to.equal(true);
      await client.redeemLink(url, lise, linkOf(lise), newPassword());
    });

    it("a key that PowerShell saved as UTF-16 logs in", async () => {
      const key = await laptopKey(lab);
      const file = `${key}.txt`;
      await writeFile(file, `\uFEFF${(await readFile(`${key}.pub`, "utf8")).trim()}\r\n`, "utf16le");
      await must(["user", "add", windows, "--ssh-key", file]).finally(() => rm(file));
      expect((await ssh(lab, windows, await lab.machine(2), "id -un")).trim()).to.equal(windows);
    });
  });
}
