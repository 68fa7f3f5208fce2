import { expect } from "chai";
import { Vacancy } from "../src/vacancy.ts";

describe("Vacancy", () => {
  it("allows creation immediately if there never was a SlurmCluster", () => {
    const vacancy = new Vacancy();
    vacancy.observe(false, 5000);
    expect(vacancy.waitMs(5000)).to.equal(0);
  });

  it("waits a minute after a deletion, however often it is observed", () => {
    const vacancy = new Vacancy();
    vacancy.observe(true, 0);
    vacancy.observe(false, 1000);
    vacancy.observe(false, 31_000);
    expect(vacancy.waitMs(31_000)).to.equal(30_000);
    expect(vacancy.waitMs(61_000)).to.equal(0);
  });

  it("restarts the wait after each deletion", () => {
    const vacancy = new Vacancy();
    vacancy.observe(true, 0);
    vacancy.observe(false, 1000);
    vacancy.observe(true, 2000);
    vacancy.observe(false, 500_000);
    expect(vacancy.waitMs(500_000)).to.equal(60_000);
  });
});
