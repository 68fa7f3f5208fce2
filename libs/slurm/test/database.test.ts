import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SlurmClusterSpecSchema } from "@cluster-os/api";
import { renderConfig, renderDatabaseConfig, renderJwks, withPriorities } from "@cluster-os/slurm";
import { expect } from "chai";
import { execa } from "execa";
import { findTree } from "./tree.ts";

const SCRIPT = join(import.meta.dirname, "database.sh");

/** The password has every allowed character other than letters and digits. */
const LOGIN = { user: "slurm", password: "%$&!{}=,;.:/+@()[]*_~^|<>?-" };
const LOGIN_SQL = `CREATE DATABASE IF NOT EXISTS slurm_acct_db;
CREATE OR REPLACE USER '${LOGIN.user}' IDENTIFIED BY '${LOGIN.password}';
GRANT ALL ON slurm_acct_db.* TO '${LOGIN.user}';
`;

const secret = new Uint8Array(128).fill(1);
const KEYS = {
  munge: secret,
  slurm: renderJwks(
    {
      current: { generation: 1, secret, madeAt: "2026-01-01T00:00:00Z" },
      jwt: new Uint8Array(32),
      askedBy: "",
      revocations: "",
    },
    0,
  ),
};

describe("the real slurmdbd", function () {
  this.timeout(90_000);
  const directories: string[] = [];

  after(() => Promise.all(directories.map((directory) => rm(directory, { recursive: true, force: true }))));

  for (const auth of ["munge", "slurm"] as const)
    it(`records jobs in a database with auth/${auth}`, async function () {
      const found = await findTree();
      if ("missing" in found) {
        console.log(`      skipped: ${found.missing}`);
        return this.skip();
      }
      const directory = await mkdtemp(join(tmpdir(), "slurmdbd-"));
      directories.push(directory);
      const spec = SlurmClusterSpecSchema.parse({ auth, sharing: "Pool", database: { host: "slurmctl" } });
      for (const [name, desired] of Object.entries({ plain: { auth }, conf: spec })) {
        await mkdir(join(directory, name));
        for (const [file, text] of Object.entries(withPriorities(renderConfig("default", desired, [])).files))
          await writeFile(join(directory, name, file), text);
      }
      const conf = renderDatabaseConfig(auth, spec.database ?? expect.fail("no database"), LOGIN);
      await writeFile(join(directory, "slurmdbd.conf"), conf);
      await writeFile(join(directory, "keys"), KEYS[auth]);
      await writeFile(join(directory, "login.sql"), LOGIN_SQL);
      // The script is PID 1 of its namespace, so it ignores any signal weaker than SIGKILL.
      await execa(SCRIPT, [found.tree, directory], { timeout: 80_000, killSignal: "SIGKILL" });
      expect(await readFile(join(directory, "seen/ended"), "utf8")).to.equal("1|FAILED|3:0\n2|FAILED|4:0\n");
    });
});
