/** What a lab asks for after its first week: a time zone, packages, its NAS and an Ingress, also on a node that comes later. */
import { MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { SecondMonth } from "./cluster.ts";
import { everyday } from "./everyday.part.ts";
import { expectCaughtUp, hostsTests } from "./hosts.part.ts";
import { expectIngressThrough, ingress } from "./ingress.part.ts";
import { deadNas, expectSavedAtPoweroff, expectShares, nas } from "./nas.part.ts";
import { expectTimeZone, timeZone } from "./time-zone.part.ts";

const cluster = scenario(
  { nodes: 2, features: "all", capabilities: ["own-kernel"], minutes: 45, diskGib: 16, ...SLOW_NODES },
  SecondMonth,
);

describe("a lab's second month", function () {
  this.timeout(20 * MINUTE_MS);
  before("two nodes boot", () => cluster.form());
  after(tearDownLab);

  describe("time zone:", () => timeZone(cluster));
  describe("hosts:", () => hostsTests(cluster));
  describe("shares:", () => nas(cluster));
  describe("Ingress:", () => ingress(cluster));
  describe("everyday:", () => everyday(cluster));

  describe("late node:", () => {
    const late = () => cluster.three()[2];
    before("a third node boots", async () => {
      await cluster.stopNotebooks();
      await cluster.addNode();
    });

    it("gets the packages, files and updates", () => expectCaughtUp(cluster, late()));
    it("gets the time zone", () => expectTimeZone(cluster, late()));
    it("gets the shares", () => expectShares(cluster, late()));
    it("serves the Ingress", () => expectIngressThrough(cluster, late()));

    it("serves the Ingress after another node has lost power", async () => {
      await cluster.eventually(
        "three servers",
        () => cluster.kubectl("wait", "cc/cluster", "--for=jsonpath={.status.servers.answering}=3"),
        8 * MINUTE_MS,
      );
      await cluster.three()[1].machine.kill();
      try {
        await expectIngressThrough(cluster, late());
      } finally {
        await cluster.recover();
      }
    });
  });

  describe("working NAS:", () => {
    it("gets the last writes of a node that is powered off", () =>
      expectSavedAtPoweroff(cluster, cluster.three()[2]));
  });

  describe("dead NAS:", () => deadNas(cluster));
});
