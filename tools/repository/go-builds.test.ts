import { expect } from "chai";
import { read } from "./workspace.ts";

/** The Kubernetes client and the modules that it imports. Another version of one of them compiles the client again. */
const CLIENT_MODULE =
  /^\t(k8s\.io\/(?:api|apimachinery|client-go|klog\/v2|kube-openapi|utils)|golang\.org\/x\/(?:net|sys|text)|google\.golang\.org\/protobuf) v\S+/gm;

describe("Go programs with Kubernetes' libraries", () => {
  const versionsOf = (program: string) =>
    read(`tools/${program}/go.mod`)
      .replace(/^exclude \([^)]*/m, "")
      .match(CLIENT_MODULE);
  const optionsOf = (program: string) =>
    read(`tools/${program}/build.sh`).match(/CGO_ENABLED=\d|-trimpath|-(gcflags|tags)\S*/g);

  for (const program of ["addons", "coredns", "helm"]) {
    it(`${program} reuses the packages that were compiled for Kubernetes`, () => {
      expect(versionsOf("kube")).to.have.length(10);
      expect(versionsOf(program), "run tools/kube/align.sh").to.have.members(versionsOf("kube") ?? []);
      expect(optionsOf(program)).to.deep.equal(optionsOf("kube"));
    });
  }
});
