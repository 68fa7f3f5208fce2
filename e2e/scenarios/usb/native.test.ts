import { Container, Pc, Site, Stick } from "@cluster-os/lab-pc";
import { install, INSTALLED } from "../../support/pc/install.ts";
import { usePcs } from "../../support/pc/suite.ts";
import { notebook } from "./notebook.part.ts";

const site = new Site("native");
// At native speed, the node keeps the default timeouts.
const stick = new Stick(site, {});
const pc = new Pc(site, "a", 1, "bios");
const container = new Container(site, "container", 2);

describe("the system that the stick installs", function () {
  usePcs(this, site, [pc]);

  it("installs on a blank PC, which is switched off before it boots", async () => {
    await install(pc, stick, "stick");
    await pc.powerOff();
  });

  it("is copied from the disk", () => container.copyRoot(pc.disk, INSTALLED));

  describe("as a container", () => {
    afterEach("save the journal", async function () {
      if (this.currentTest?.isFailed()) await container.saveJournal();
    });

    it("boots and gets an address", async () => {
      await container.boot();
      await container.until("an address", async () => (await container.address()) !== "", 5, 1_000);
    });

    notebook(site, container, { homeType: /^fuse/ });
  });
});
