import { parseConfigFile } from "@cluster-os/config";
import { expect } from "chai";

describe("timeZone in the config file", () => {
  it("is a current or a former name", () => {
    for (const timeZone of [
      "UTC",
      "Etc/GMT+5",
      "Asia/Kolkata",
      "Asia/Calcutta",
      "America/Port-au-Prince",
      "US/Eastern",
    ])
      expect(parseConfigFile(`timeZone: ${timeZone}`)).to.deep.equal({ timeZone });
  });

  for (const [name, advice] of Object.entries({
    "Europe/Berln": "did you mean Europe/Berlin?",
    "europe/berlin": "did you mean Europe/Berlin?",
    Berlin: "did you mean Europe/Berlin?",
    "America/New York": "did you mean America/New_York?",
    "Asia/KOLKATA": "not a known time zone",
    "Etc/Utc": "not a known time zone",
    "Us/Eastern": "not a known time zone",
    EST: "timedatectl list-timezones",
    "UTC+1": "timedatectl list-timezones",
    "../../../etc/shadow": "timedatectl list-timezones",
  })) {
    it(`is not ${name}`, () => {
      expect(() => parseConfigFile(`timeZone: ${name}`)).to.throw(advice);
    });
  }
});
