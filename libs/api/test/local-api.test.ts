import { expect } from "chai";
import { findEndpoint, LOCAL_API, LOCAL_API_VERSION, type LocalApiAccess } from "@cluster-os/api";

const inTable = (isWanted: (access: LocalApiAccess) => boolean): readonly string[] =>
  Object.values(LOCAL_API)
    .filter(({ access }) => isWanted(access))
    .map(({ method, path }) => `${method} ${path}`);
const GROUP = inTable((access) => access === "group");
const ROOT = inTable(() => true);

describe("findEndpoint", () => {
  const found: readonly [string, string, LocalApiAccess, string][] = [
    ["GET", "/v1/status", "group", "status"],
    ["GET", "/v1/members", "root", "members"],
    ["POST", "/v1/agent-certificate", "root", "agentCertificate"],
  ];
  for (const [method, path, access, name] of found)
    it(`${access} may request ${method} ${path}`, () =>
      expect(findEndpoint(method, path, access)).to.equal(name));

  const rejected: readonly [string, string, LocalApiAccess, number, RegExp, readonly string[]][] = [
    ["POST", "/v1/agent-certificate", "group", 403, /requires root and the socket .*root\.sock/, GROUP],
    ["DELETE", "/v1/status", "root", 405, /requires GET, not DELETE/, ROOT],
    ["GET", "/v2/status", "group", 404, /supports v1 of the local API, not v2/, GROUP],
    ["GET", "/v1/weather", "group", 404, /has no GET \/v1\/weather/, GROUP],
    ["GET", "/v1/status?x=1", "group", 404, /has no GET/, GROUP],
    ["", "", "root", 404, /has no/, ROOT],
  ];
  for (const [method, path, access, status, error, endpoints] of rejected) {
    it(`rejects ${method} ${path} for ${access} with ${status}, and lists the endpoints`, () => {
      const rejection = findEndpoint(method, path, access);
      if (typeof rejection === "string") throw new Error(`found ${rejection}`);
      expect(rejection.status).to.equal(status);
      expect(rejection.problem.error).to.match(error);
      expect(rejection.problem.endpoints).to.deep.equal(endpoints);
    });
  }

  it("has the version prefix in every path", () => {
    for (const { path } of Object.values(LOCAL_API))
      expect(path).to.match(new RegExp(`^/${LOCAL_API_VERSION}/`));
  });
});
