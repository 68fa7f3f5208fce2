import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describePc } from "@cluster-os/api";
import { expect } from "chai";
import { readProduct } from "../src/product.ts";

const DMI = "sys/class/dmi/id";

async function productOf(directory: string, files: Readonly<Record<string, string>>): Promise<string> {
  const root = await mkdtemp(join(tmpdir(), "product-"));
  try {
    await mkdir(join(root, directory), { recursive: true });
    for (const [name, text] of Object.entries(files)) await writeFile(join(root, directory, name), text);
    return describePc({ product: await readProduct(root) });
  } finally {
    await rm(root, { recursive: true });
  }
}

describe("a PC's make, model and serial number", () => {
  it("come from DMI", async () => {
    const files = { sys_vendor: "HP\n", product_name: "HP EliteDesk 800\n", product_serial: " CZC1 \n" };
    expect(await productOf(DMI, files)).to.equal("HP EliteDesk 800, serial CZC1");
    const lenovo = { sys_vendor: "LENOVO", product_name: "10MQ", product_version: "ThinkCentre M710q" };
    expect(await productOf(DMI, lenovo)).to.equal("LENOVO ThinkCentre M710q");
  });

  it("come from the mainboard if the system has placeholders", async () => {
    const files = {
      sys_vendor: "To Be Filled By O.E.M.",
      product_name: "System Product Name",
      product_serial: "Default string",
      chassis_serial: "00000000",
      board_vendor: "ASRock",
      board_name: "B450M\x1b[2J",
      board_serial: "Not Specified",
    };
    expect(await productOf(DMI, files)).to.equal("ASRock B450M [2J");
  });

  it("come from the device tree, and may be missing", async () => {
    const files = { model: "Raspberry Pi 5 Model B\0", "serial-number": "10000000a3\0" };
    expect(await productOf("sys/firmware/devicetree/base", files)).to.equal(
      "Raspberry Pi 5 Model B, serial 10000000a3",
    );
    expect(await productOf(DMI, {})).to.equal("");
  });
});
