import { MOUNTS_SECRET } from "@cluster-os/api";
import type { AnyObject } from "@cluster-os/kube";
import { expect } from "chai";
import { desiredObject } from "../src/restore/plan-objects.ts";
import { belongsInBackup } from "../src/state/select.ts";

const own = (kind: string, spec: object): AnyObject => ({
  apiVersion: "cluster-os.dev/v1alpha1",
  kind,
  metadata: { name: "one" },
  spec,
});
const secret = (data: object): AnyObject => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: MOUNTS_SECRET,
  data,
});
const restore = (saved: AnyObject, live?: AnyObject): AnyObject =>
  desiredObject(saved, live, { uids: [{ name: "@one", from: 2000, to: 10_000 }], administrators: [] });

describe("the shares of a NAS in a backup", () => {
  it("come back with their passwords, beside those of the new cluster", () => {
    const [saved, live] = ["a", "b"].map((name) => ({ name, source: `//nas/${name}` }));
    const configuration = (mount?: object): AnyObject => own("ClusterConfiguration", { mounts: [mount] });
    expect(restore(configuration(saved), configuration(live))["spec"]).to.deep.equal({
      mounts: [live, saved],
    });
    expect(belongsInBackup(secret({}))).to.equal(true);
    expect(restore(secret({ a: "1" }), secret({ b: "2" }))["data"]).to.deep.equal({ a: "1", b: "2" });
  });

  it("give a group the GID that its restored files have, and never change that of a present group", () => {
    const group = (spec: object): AnyObject => own("ClusterGroup", spec);
    expect(restore(group({ gid: 2001 }))["spec"]).to.deep.equal({ gid: 2001 });
    expect(restore(group({ gid: 2000 }))["spec"]).to.deep.equal({ gid: 10_000 });
    expect(restore(group({ gid: 2000, quota: "1Gi" }), group({}))["spec"]).to.deep.equal({ quota: "1Gi" });
  });
});
