import { mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { ClusterConfigurationSpecSchema as Spec, imageSpaceProblem } from "@cluster-os/api";
import type { NodeId } from "@cluster-os/identity";
import { Timeouts } from "@cluster-os/std";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { applyProxy, applyRegistries } from "../src/images/registry-files.ts";
import { renderHosts, renderProxy } from "../src/images/render.ts";
import { runtimeOf } from "../src/images/runtime.ts";
import { SettingsSync } from "../src/images/settings-sync.ts";

const [CA = ""] = rootCertificates;
const URL = "https://mirror.example.org";

describe("registry and proxy settings", () => {
  let stateDirectory: string;
  beforeEach(async () => (stateDirectory = await mkdtemp(join(tmpdir(), "image-settings-"))));
  afterEach(() => rm(stateDirectory, { recursive: true }));

  it("rejects malformed values", () => {
    const accepts = (spec: object) => Spec.safeParse(spec).success;
    const mirror = (registry: string, url: string) =>
      accepts({ registries: { mirrors: [{ registry, urls: [url] }] } });
    for (const url of [URL, "http://192.0.2.1:65535/", "http://[2001:db8::1]:80"])
      expect([mirror("*", url), accepts({ proxy: { url } })], url).to.deep.equal([true, true]);
    for (const url of [
      "example.org",
      "http://:",
      `${URL}:65536`,
      "http://ada:secret@example.org",
      `${URL}\n`,
      `${URL}/"`,
    ])
      expect([mirror("*", url), accepts({ proxy: { url } })], url).to.deep.equal([false, false]);
    for (const registry of ["..", "example.org/lab", "*.example.org", URL])
      expect(mirror(registry, URL), registry).to.equal(false);
    const authorities = [CA, `${CA}\n${CA}\n`, CA.slice(0, 200), CA.replaceAll("CERTIFICATE", "PRIVATE KEY")];
    expect(
      authorities.map((text) => accepts({ registries: { certificateAuthorities: [text] } })),
    ).to.deep.equal([true, true, false, false]);
  });

  it("renders a mirror once, and keeps a path that has the API's root", () => {
    const text = renderHosts([{ registry: "*", urls: [URL, URL, `${URL}/v2/cache`] }], undefined).get(
      "_default",
    );
    expect(text?.match(/^(\[host\.|override).*/gm)).to.deep.equal([
      `[host."${URL}"]`,
      `[host."${URL}/v2/cache"]`,
      "override_path = true",
    ]);
  });

  it("exempts the cluster's own images from a mirror for all registries", () => {
    expect(renderHosts([{ registry: "*", urls: [URL] }], undefined).get("registry.local")).to.match(
      /\[host\]\n$/,
    );
  });

  it("reports a damaged CA, and changes only its own files", async () => {
    const runtime = { stateDirectory, hostsDirectory: join(stateDirectory, "hosts") };
    expect(await applyRegistries(runtime)).to.deep.equal([]);
    const own = join(runtime.hostsDirectory, "example.org/hosts.toml");
    await writeFileAtomic(own, "[host]", { mode: 0o644 });
    const problems = await applyRegistries(runtime, {
      mirrors: ["example.org", "example.org:5000"].map((registry) => ({ registry, urls: [URL] })),
      certificateAuthorities: [CA, CA.split("\n").toSpliced(3, 1).join("\n")],
    });
    expect(problems.join()).to.match(/\[1\] is damaged.*hosts.toml overrides/);
    expect(await readdir(runtime.hostsDirectory)).to.have.members([
      "_default",
      "example.org",
      "example.org:5000",
    ]);
    await applyRegistries(runtime);
    expect(await readdir(runtime.hostsDirectory)).to.deep.equal(["example.org"]);
    expect(await readFile(own, "utf8")).to.equal("[host]");
  });

  it("restarts once for each change of the proxy, also after a failure", async () => {
    const restarts: string[] = [];
    const apply = (text: string) => applyProxy(stateDirectory, text, async () => void restarts.push(text));
    await apply("");
    await applyProxy(stateDirectory, "A=1", () => Promise.reject(new Error("failed"))).catch(String);
    for (const text of ["A=1", "A=1", "", ""]) await apply(text);
    expect(restarts).to.deep.equal(["A=1", ""]);
  });

  it("gives the proxy only to the containerd of k3s, and exempts the cluster", () => {
    const text = renderProxy(
      { url: URL, noProxy: ["example.org"] },
      ["10.0.0.0/8"],
      runtimeOf("k3s").variablePrefix,
    );
    expect(text)
      .to.match(/^(CONTAINERD_.*\n){3}$/)
      .and.to.match(/NO_PROXY=.*,10.0.0.0\/8,example.org\n/);
  });

  it("gives a worker the settings of a server that has read them recently", async () => {
    let now = 0;
    const create = (...others: readonly SettingsSync[]) =>
      new SettingsSync({
        servers: () => others.map((_, index) => ({ nodeId: "" as NodeId, name: String(index), address: "" })),
        request: async ({ name }) => others[Number(name)]?.respond() ?? expect.fail("no such server"),
        clock: { now: () => now },
        timeouts: Timeouts.DEFAULT,
      });
    const [stale, fresh] = [create(), create()];
    const worker = create(stale, fresh);
    stale.readFromApi(Spec.parse({}));
    now += 60_000;
    await worker.refresh(AbortSignal.any([]));
    expect(worker.current).to.equal(undefined);
    fresh.readFromApi(Spec.parse({ proxy: { url: URL } }));
    await worker.refresh(AbortSignal.any([]));
    expect(worker.current).to.deep.equal({ proxy: { url: URL } });
  });

  it("leaves the kubelet's eviction threshold free", () => {
    const disk = { bsize: 2 ** 30, blocks: 20, bavail: 5 };
    expect(imageSpaceProblem(2 ** 30, disk)).to.equal(undefined);
    expect(imageSpaceProblem(3 * 2 ** 30, disk)).to.contain("5.0 GiB is free and 3.0 GiB must stay free");
  });
});
