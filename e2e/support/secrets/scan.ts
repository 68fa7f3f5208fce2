import { Lab, type Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { LAB, must } from "../cluster-os.ts";
import { joinTokens, secretsOf, seek, toldIn, type Secret } from "./secrets.ts";

const NO_SECRET = "its name, which is no secret";

/** Where secrets of running machines, and `others`, must not be: part of the scenario that has them. */
export function describeSecrets(machines: readonly number[], others: readonly Secret[] = []): void {
  describe("secrets", () => {
    const lab = new Lab({ name: LAB });

    for (const number of machines) {
      it(`are in no log, event, argument, environment and file that others may read, on m${number}`, async () => {
        await expectNoSecretExposed(await lab.machine(number), others);
      });
    }
  });
}

/** Fails if a secret of the machine, or one of `others`, is in an event, a log, a process or a file that other users can read. */
export async function expectNoSecretExposed(machine: Machine, others: readonly Secret[] = []): Promise<void> {
  const name = Buffer.from((await machine.run(["hostname"])).trim());
  const secrets = [...(await secretsOf(machine)), ...(await joinTokens()), ...others];
  const events = await must(["kubectl", "get", "events", "--all-namespaces", "--output=json"]);
  expect(toldIn(events, secrets), "in an event").to.deep.equal([]);
  const { found, looked } = await seek(machine, [...secrets, { name: NO_SECRET, bytes: name }]);
  console.log(
    `        (${secrets.length} secrets, ${looked.files} files, ${looked.journalBytes} bytes of the journal)`,
  );
  expect(found.filter((one) => !one.startsWith(NO_SECRET))).to.deep.equal([]);
  // It does find what is there.
  expect(found).to.include(`${NO_SECRET} in the journal`);
}
