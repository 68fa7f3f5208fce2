import type { SlurmClusterSpec } from "@cluster-os/api";
import { expect } from "chai";
import * as fc from "fast-check";
import { planToken, type TokenObserved, type TokenPlan } from "../src/plan/token.ts";
import { NOW } from "./fixtures.ts";

const CLUSTER: Pick<SlurmClusterSpec, "users" | "rest"> = {
  users: [
    { name: "ada", uid: 2000 },
    { name: "eve", uid: 999 },
  ],
  rest: { enabled: true },
};
const REQUEST: TokenObserved = {
  spec: { user: "ada", lifetime: "1h" },
  generation: 3,
  before: undefined,
  cluster: CLUSTER,
  keyGeneration: 5,
  loadedKeyGeneration: 5,
  nowMs: NOW,
};
const S = NOW / 1000;
const HOUR_MS = 3_600_000;

const readyOf = ({ status }: TokenPlan) => status.conditions?.find(({ type }) => type === "Ready");
const issued = planToken(REQUEST).status;

describe("planToken", () => {
  it("issues a token with the requested lifetime to a declared user", () => {
    const { claims, status, requeueAfterMs: requeueAfterMs } = planToken(REQUEST);
    expect(claims).to.deep.equal({ user: "ada", issuedAt: S, expiresAt: S + 3600 });
    expect(status).to.deep.include({
      user: "ada",
      issuedAt: "2026-06-01T12:00:00Z",
      expiresAt: "2026-06-01T13:00:00Z",
      keyGeneration: 5,
      observedGeneration: 3,
    });
    expect(readyOf({ claims, status, requeueAfterMs: requeueAfterMs })).to.include({
      status: "True",
      reason: "Issued",
    });
    expect(requeueAfterMs).to.equal((HOUR_MS * 2) / 3);
  });

  const renewals: readonly {
    readonly name: string;
    readonly change: Partial<TokenObserved>;
    readonly isNew: boolean;
  }[] = [
    { name: "nothing changed", change: { nowMs: NOW + 1000 }, isNew: false },
    { name: "shortly before two thirds", change: { nowMs: NOW + (HOUR_MS * 2) / 3 - 1 }, isNew: false },
    { name: "at two thirds", change: { nowMs: NOW + (HOUR_MS * 2) / 3 }, isNew: true },
    {
      name: "the keys were rotated",
      change: { nowMs: NOW + 1000, keyGeneration: 6, loadedKeyGeneration: 6 },
      isNew: true,
    },
    {
      name: "another lifetime",
      change: { nowMs: NOW + 1000, spec: { user: "ada", lifetime: "2h" } },
      isNew: true,
    },
    {
      name: "another user",
      change: {
        nowMs: NOW + 1000,
        spec: { user: "bob" },
        cluster: { ...CLUSTER, users: [{ name: "bob", uid: 2001 }] },
      },
      isNew: true,
    },
    { name: "issued by a clock that was ahead", change: { nowMs: NOW - 60_000 }, isNew: true },
  ];
  for (const { name, change, isNew } of renewals)
    it(`${isNew ? "another token" : "the same token"}: ${name}`, () => {
      const { claims } = planToken({ ...REQUEST, before: issued, ...change });
      expect(claims).to.have.property("issuedAt", isNew ? Math.floor((change.nowMs ?? NOW) / 1000) : S);
    });

  const pending: TokenObserved = { ...REQUEST, keyGeneration: 6, before: issued };
  const keyCases: readonly {
    readonly name: string;
    readonly observed: TokenObserved;
    readonly reason: "Issued" | "KeyPending";
  }[] = [
    {
      name: "slurmctld has the previous keys",
      observed: pending,
      reason: "KeyPending",
    },
    {
      name: "no controller reports, and none has loaded a key",
      observed: { ...REQUEST, loadedKeyGeneration: undefined },
      reason: "KeyPending",
    },
    {
      name: "no controller reports, and the last one had other keys",
      observed: { ...pending, loadedKeyGeneration: undefined },
      reason: "KeyPending",
    },
    {
      name: "no controller reports, and these keys were still pending",
      observed: { ...pending, before: planToken(pending).status, loadedKeyGeneration: undefined },
      reason: "KeyPending",
    },
    {
      name: "the controller moves, and receives the key before it starts",
      observed: { ...REQUEST, before: issued, loadedKeyGeneration: undefined },
      reason: "Issued",
    },
    {
      name: "slurmctld has loaded the keys",
      observed: { ...pending, before: planToken(pending).status, loadedKeyGeneration: 6 },
      reason: "Issued",
    },
  ];
  for (const { name, observed, reason } of keyCases)
    it(`a token exists and is ${reason === "Issued" ? "" : "not yet "}accepted: ${name}`, () => {
      const plan = planToken(observed);
      expect(plan.claims).to.have.property("user", "ada");
      expect(readyOf(plan)).to.include({ reason, status: reason === "Issued" ? "True" : "False" });
    });

  const denials: readonly {
    readonly name: string;
    readonly change: Partial<TokenObserved>;
    readonly reason: string;
    readonly message: RegExp;
    readonly isUnknown?: boolean;
  }[] = [
    {
      name: "an unknown user",
      change: { spec: { user: "mallory" } },
      reason: "UserUnknown",
      message: /mallory is not an enabled user; add or enable the ClusterUser: the users are ada, eve$/,
    },
    {
      name: "a system user",
      change: { spec: { user: "eve" } },
      reason: "UserOfSystem",
      message: /eve has uid 999/,
    },
    {
      name: "root",
      change: { spec: { user: "root" } },
      reason: "UserUnknown",
      message: /root is not an enabled user/,
    },
    {
      name: "a disabled REST API",
      change: { cluster: { ...CLUSTER, rest: { enabled: false } } },
      reason: "RestDisabled",
      message: /set spec.rest.enabled/,
    },
    {
      name: "no SlurmCluster",
      change: { cluster: undefined },
      reason: "NoSlurmCluster",
      message: /the SlurmCluster is missing/,
      isUnknown: true,
    },
    {
      name: "no keys",
      change: { keyGeneration: undefined },
      reason: "NoKeys",
      message: /keys are missing or unreadable/,
      isUnknown: true,
    },
    {
      name: "a user name with a line break",
      change: { spec: { user: "ada\nroot" } },
      reason: "SpecInvalid",
      message: /^spec\.user: user must be the login name/,
    },
    {
      name: "a lifetime of a week",
      change: { spec: { user: "ada", lifetime: "168h" } },
      reason: "SpecInvalid",
      message: /^spec\.lifetime: lifetime must be between ten minutes and one day/,
    },
    {
      name: "an invalid user whose Secret could not be emptied, which is retried",
      change: { spec: { user: "Ada Lovelace" }, problem: "exceeded quota" },
      reason: "SecretRefused",
      message: /exceeded quota/,
      isUnknown: true,
    },
    {
      name: "a foreign Secret",
      change: { problem: "field is immutable" },
      reason: "SecretRefused",
      message: /cannot write the Secret of the same name: field is immutable\. If that Secret is not managed/,
      isUnknown: true,
    },
  ];
  for (const { name, change, reason, message, isUnknown = false } of denials)
    it(`no token for ${name}`, () => {
      const plan = planToken({ ...REQUEST, before: issued, ...change });
      // An unknown state does not withdraw the token, and the status continues to track it.
      expect(plan.claims).to.equal(isUnknown ? undefined : "nothing");
      expect(plan.status.user).to.equal(isUnknown ? "ada" : undefined);
      expect(readyOf(plan)).to.include({ status: "False", reason });
      expect(readyOf(plan)?.message).to.match(message);
    });

  it("issues tokens only to declared regular users, and for at most a day", async () => {
    const user = fc.constantFrom("ada", "bob", "eve", "root", "slurm");
    const uid = fc.integer({ min: 0, max: 3000 });
    const observed = fc.record({
      name: user,
      users: fc.uniqueArray(fc.record({ name: user, uid }), { selector: ({ name }) => name }),
      enabled: fc.boolean(),
      lifetime: fc.constantFrom("10m", "1h", "24h", "25h", "1s", "soon"),
      sinceMs: fc.integer({ min: -HOUR_MS, max: 48 * HOUR_MS }),
    });
    await fc.assert(
      fc.property(observed, ({ name, users, enabled, lifetime, sinceMs }) => {
        const { claims } = planToken({
          ...REQUEST,
          spec: { user: name, lifetime },
          before: issued,
          cluster: { users, rest: { enabled } },
          nowMs: NOW + sinceMs,
        });
        if (claims === undefined || claims === "nothing") return;
        const found = users.find((one) => one.name === claims.user);
        expect(claims.user).to.equal(name);
        expect(enabled).to.equal(true);
        expect(found?.uid).to.be.at.least(1000);
        expect(claims.expiresAt * 1000).to.be.greaterThan(NOW + sinceMs);
        expect(claims.expiresAt * 1000 - (NOW + sinceMs)).to.be.at.most(24 * HOUR_MS);
      }),
    );
  });
});
