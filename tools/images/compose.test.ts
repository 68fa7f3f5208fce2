import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "chai";
import { REPOSITORY } from "../deb/args.ts";
import { podmanRunArguments, readCompose, type Compose } from "./compose.ts";
import { NODE_CONTEXT } from "./node.ts";

describe("the compose file of three nodes", () => {
  let compose: Compose;
  before(async () => void (compose = await readCompose()));

  it("has three services that differ only in their volumes and ports", () => {
    const services = Object.values(compose.services);
    expect(services).to.have.length(3);
    const alike = services.map(({ volumes: _, ports: __, ...rest }) => rest);
    for (const one of alike) expect(one).to.deep.equal(alike[0]);
    const named = services.flatMap(({ volumes }) => volumes.map((entry) => entry.split(":")[0] as string));
    expect(new Set(named).size).to.equal(named.length);
    expect(Object.keys(compose.volumes)).to.have.members(named);
  });

  it("mounts a volume at each of the image's volume paths", async () => {
    const containerfile = await readFile(join(NODE_CONTEXT, "Containerfile"), "utf8");
    const declared = JSON.parse(/^VOLUME (.*)$/m.exec(containerfile)?.[1] ?? "[]") as string[];
    for (const { volumes } of Object.values(compose.services))
      expect(volumes.map((entry) => entry.split(":")[1])).to.have.members(declared);
  });

  it("publishes each node's JupyterHub at a port of its own, to this host only", () => {
    expect(Object.values(compose.services).flatMap(({ ports }) => ports)).to.deep.equal(
      [8443, 8444, 8445].map((port) => `127.0.0.1:${port}:443`),
    );
  });

  it("uses no setting that the options of podman run leave out, except the restart policy", () => {
    const service = compose.services["m1"] ?? expect.fail("there is no m1");
    const read = new Set<PropertyKey>(["restart"]);
    const watched = new Proxy(service, {
      get: (target, key): unknown => read.add(key) && Reflect.get(target, key),
    });
    const options = podmanRunArguments(watched, { name: "p", directory: "/secrets" });
    expect([...read]).to.have.members(Object.keys(service));
    expect(options.at(-1)).to.equal(service.image);
    expect(options).to.include.members([
      "--privileged",
      "--pids-limit=-1",
      "--stop-timeout=90",
      "--network=p-fabric",
      "--volume=p-m1-storage:/var/lib/cluster-os-storage",
      "--volume=/secrets/cluster-os.yaml:/etc/cluster-os/cluster-os.yaml:ro",
    ]);
  });

  it("passes the join key only as a secret", () => {
    for (const { secrets, environment } of Object.values(compose.services)) {
      expect(secrets.map(({ target }) => target)).to.deep.equal(["/etc/cluster-os/cluster-os.yaml"]);
      expect(environment).to.equal(undefined);
    }
    expect(compose.secrets["cluster-os.yaml"]?.file).to.equal("./cluster-os.yaml");
  });

  it("runs the image that is built here", async () => {
    const { version } = JSON.parse(await readFile(join(REPOSITORY, "package.json"), "utf8")) as {
      version: string;
    };
    for (const { image } of Object.values(compose.services))
      expect(image).to.equal(`localhost/cluster-os-node:${version}`);
  });
});
