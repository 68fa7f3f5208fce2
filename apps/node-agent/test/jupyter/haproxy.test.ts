import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { HAPROXY_CONFIG, renderHaproxy } from "../../src/roles/jupyter/haproxy.ts";

describe("haproxy's configuration", () => {
  const spec = { version: 1, url: "https://cluster-os.local" } as const;
  const layout = { directory: "/run/door", https: "0.0.0.0:443", http: undefined, user: undefined };
  const linesAt = (scale: number) =>
    renderHaproxy({ ...spec, announcers: [] }, layout, new Timeouts(scale))
      .get(HAPROXY_CONFIG)
      ?.split("\n");

  it("scales the short timeouts", () => {
    expect(linesAt(1)).to.include.members(["  timeout connect 4s", "  timeout http-request 30s"]);
    expect(linesAt(10)).to.include.members(["  timeout connect 40s", "  timeout http-request 300s"]);
  });

  it("does not load the system's CAs", () => {
    expect(linesAt(1)).to.include("  httpclient.ssl.verify none");
  });
});
