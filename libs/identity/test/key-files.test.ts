import { chmod, mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { seededRng } from "@cluster-os/std";
import { KeyFileError, loadOrCreateKeys } from "../src/drivers/index.ts";

describe("key files", () => {
  let directory = "";
  beforeEach(
    async () => void (directory = join(await mkdtemp(join(tmpdir(), "cluster-os-keys-")), "identity")),
  );
  afterEach(() => rm(join(directory, ".."), { recursive: true }));

  it("are created with private permissions on first boot and loaded afterwards", async () => {
    const first = await loadOrCreateKeys(directory, seededRng(1));
    const second = await loadOrCreateKeys(directory, seededRng(2));
    expect(first.created).to.equal(true);
    expect(second.created).to.equal(false);
    expect(second.identity.nodeId).to.equal(first.identity.nodeId);
    expect(second.wireguard).to.deep.equal(first.wireguard);
    expect(second.sealing).to.deep.equal(first.sealing);
    expect((await stat(directory)).mode & 0o777).to.equal(0o700);
    for (const name of ["ed25519.pem", "wireguard.key", "sealing.key"]) {
      expect((await stat(join(directory, name))).mode & 0o777).to.equal(0o600);
    }
  });

  it("rejects a damaged identity with instructions and leaves the file unchanged", async () => {
    await loadOrCreateKeys(directory, seededRng(1));
    const path = join(directory, "ed25519.pem");
    await writeFile(path, "garbage");
    const failure = await loadOrCreateKeys(directory, seededRng(2)).then(
      () => undefined,
      (error: Error) => error,
    );
    expect(failure).to.be.instanceOf(KeyFileError);
    expect(failure?.message).to.include(path).and.to.include("Restore it from a backup");
    expect(await readFile(path, "utf8")).to.equal("garbage");
  });

  it("rejects an empty identity, so that a full disk on first boot does not create a new node", async () => {
    await loadOrCreateKeys(directory, seededRng(1));
    await writeFile(join(directory, "ed25519.pem"), "");
    expect(
      await loadOrCreateKeys(directory, seededRng(2)).then(
        () => "created",
        () => "rejected",
      ),
    ).to.equal("rejected");
  });

  it("rejects a damaged WireGuard key", async () => {
    await loadOrCreateKeys(directory, seededRng(1));
    await writeFile(join(directory, "wireguard.key"), "AAAA\n");
    expect(await loadOrCreateKeys(directory, seededRng(2)).catch((error: Error) => error.message)).to.include(
      "wireguard.key",
    );
  });

  it("restricts a directory that other users could read", async () => {
    await loadOrCreateKeys(directory, seededRng(1));
    await chmod(directory, 0o755);
    await loadOrCreateKeys(directory, seededRng(1));
    expect((await stat(directory)).mode & 0o777).to.equal(0o700);
  });
});
