import { expect } from "chai";
import * as fc from "fast-check";
import { ECDSA, ED25519, problemsOf, read, RSA } from "./support.ts";

describe("wifi in the config file", () => {
  const file = (password: string, ssid = "Home") => `wifi:\n  ssid: ${ssid}\n  password: ${password}\n`;

  for (const text of [
    "012345678",
    "1e100000",
    "0x1234AB",
    "1234.5000",
    "0".repeat(64),
    "!secret123",
    "&abc defghijk",
    "*secret123",
    "@secret123",
    "[secret123]",
    "{secret123",
    "abc: defgh",
    "abc#defgh",
    "a  b--c\\nd",
    'it\'s "mine"',
  ]) {
    it(`keeps the unquoted password ${text}`, () => expect(read(file(text)).wifi?.password).to.equal(text));
  }

  for (const [written, ssid] of [
    ["1e10", "1e10"],
    ["null", "null"],
    ["True", "True"],
    ["Bob’s – iPhone", "Bob’s – iPhone"],
    ["'Bob's WiFi'", "Bob's WiFi"],
    ["“Lab #2”", "Lab #2"],
    ["' a '", " a "],
    ["'“a”'", "“a”"],
    ["Home  # upstairs", "Home"],
  ] as const) {
    it(`reads the SSID ${written}`, () => expect(read(file("secret123", written)).wifi?.ssid).to.equal(ssid));
  }

  it("keeps any password in quotes, also in a file that needs repair", async () => {
    const passwords = fc.string({ unit: fc.constantFrom(..."a0 #:'\"\\-[{&!"), minLength: 8, maxLength: 20 });
    await fc.assert(
      fc.property(passwords, fc.constantFrom("", " expect:3"), (password, more) => {
        for (const quoted of [JSON.stringify(password), `'${password.replaceAll("'", "''")}'`])
          expect(read(file(quoted) + more).wifi?.password).to.equal(password);
      }),
    );
  });

  for (const [text, problem] of [
    [file("hunter2"), /^3: wifi.password is too short/],
    [file("hunter2".padEnd(64, "x")), /^3: wifi.password is too long/],
    [file(""), /^3: wifi.password is empty/],
    [file("hunter2345 #678"), /^3: wifi.password is cut off at a #/],
    [file("#hunter2345"), /^3: wifi.password is cut off at a #/],
    [file("hunter2345", "Flat # 2"), /^2: wifi.ssid is cut off at a #/],
    [file("hunter2–345"), /^3: wifi.password contains a character that is not ASCII/],
    [file("hunter2\u200B345"), /^3: wifi.password contains a character that is not ASCII/],
    [file('"hunter2\\n345"'), /^3: wifi.password contains .* use single quotes/],
    [file('"hunter2\\q345"'), /^3: a backslash .* use single quotes/],
    [file("hunter2\n    345"), /^3: wifi.password continues on the next line/],
    [file("hunter2345", "My\u00A0WiFi"), /^2: wifi.ssid contains an invisible character/],
    [file("hunter2345", "é".repeat(17)), /^2: wifi.ssid is longer than 32 bytes/],
    ["wifi:\n  password: hunter2345", /^1: wifi.ssid is missing/],
    ["wifi:\n  ssid: a\n  pasword: hunter2345", /^3: wifi has an unknown field; did you mean password\?/],
    ["wifi: { ssid: a, password: 12345678,hunter2 }", /^1: wifi has an unknown field/],
    ["wifi:\n  ssid: a\n  country: uk", /^3: wifi.country .* write GB/],
  ] as const) {
    it(`rejects ${JSON.stringify(text)} without quoting the password`, () => {
      expect(problemsOf(text))
        .to.match(problem)
        .and.not.match(/hunter|\n/);
    });
  }
});

describe("sshKeys in the config file", () => {
  const keys = [ED25519, RSA, ECDSA];
  for (const [name, text] of Object.entries({
    "a list": `sshKeys:\n- ${keys.join("\n- ")}\n-\n`,
    "lines without dashes": `sshKeys:\n${keys.join("\n")}\n`,
    "a block of text": `sshKeys: |\n  ${keys.join("\n  ")}\n`,
    "a list with line breaks between the words": `sshKeys:\n- ${keys.map((key) => key.replace(" ", "\n")).join("\n- ")}`,
  })) {
    it(`reads ${name}`, () => expect(read(text).sshKeys).to.deep.equal(keys));
  }

  it("keeps a comment with a colon", () => {
    expect(read(`sshKeys:\n- ${ED25519}: work`).sshKeys).to.deep.equal([`${ED25519}: work`]);
  });

  for (const [key, problem] of [
    [RSA.slice(0, 200), "is incomplete or damaged"],
    [ED25519.replace("ssh-ed25519", "ssh-rsa"), "is incomplete or damaged"],
    [ED25519.replace("ssh-ed25519 ", ""), "does not start with a key type"],
    [`no-pty ${ED25519}`, "does not start with a key type"],
    ["~/.ssh/id_ed25519.pub", "is a file name"],
    ["SHA256:abcdef you@laptop", "is a fingerprint"],
  ] as const) {
    it(`rejects ${key.slice(0, 20)}`, () => {
      expect(problemsOf(`sshKeys:\n- ${ECDSA} x\n- ${key}`)).to.contain(`3: sshKeys entry 2 ${problem}`);
    });
  }
});

describe("staticAddresses in the config file", () => {
  const file = (...entries: string[]) =>
    `staticAddresses:\n${entries.map((entry) => `  - { ${entry} }\n`).join("")}`;

  for (const mac of ["00-15-5D-01-02-03", "0015.5d01.0203", "00155D010203", "00:15:5D:01:02:03"]) {
    it(`reads the MAC address ${mac}`, () => {
      expect(read(file(`mac: ${mac}, address: 10.0.0.5/24`)).staticAddresses?.[0]?.mac).to.equal(
        "00:15:5d:01:02:03",
      );
    });
  }

  const first = "mac: 02:00:00:00:00:01, address: 10.0.0.4/24";
  for (const [entry, problem] of [
    ["address: 10.0.0.5", "address of staticAddresses entry 2 needs a prefix length"],
    ["address: 10.0.0.5/255.255.255.0", "needs a prefix length"],
    ["address: 10.0.0.256/24", "is not an IPv4 address"],
    ["address: 10.0.0.0/24", "is the first or last address"],
    ["address: 127.0.0.5/24", "is in a reserved range"],
    ["address: 10.0.0.4/16", "is the same as in entry 1"],
    ["gateway: 10.0.0.1", "address of staticAddresses entry 2 is missing"],
    ["address: 10.0.0.5/24, gateway: 10.0.1.1", "gateway of staticAddresses entry 2 is outside the subnet"],
    ["address: 10.0.0.5/24, gateway: 10.0.0.5", "is the node's own address"],
    ["address: 10.0.0.5/24, nameServers: [dns.example.org]", "has an invalid entry at position 1"],
    [
      "address: 10.0.0.5/24, mac: 02-00-00-00-00-01",
      "mac of staticAddresses entry 2 is the same as in entry 1",
    ],
    ["address: 10.0.0.5/24, mac: 02-00-00-00-00", "is not a MAC address"],
    ["address: 10.0.0.5/24, mac: ff:ff:ff:ff:ff:ff", "cannot belong to a network card"],
  ] as const) {
    it(`rejects ${entry}`, () => {
      expect(problemsOf(file(first, entry)))
        .to.match(/^3: .*$/)
        .and.contain(problem);
    });
  }

  it("rejects two entries without a MAC address", () => {
    expect(problemsOf(file("address: 10.0.0.4/24", "address: 10.0.0.5/24"))).to.match(
      /^3: .* only one entry may/,
    );
  });
});

describe("vlan in the config file", () => {
  for (const [written, vlan] of [
    ["1", 1],
    ["4094", 4094],
    ["'20'", 20],
    ["020", 20],
  ] as const)
    it(`reads ${written}`, () => expect(read(`vlan: ${written}`)).to.deep.equal({ vlan }));

  for (const written of ["0", "4095", "-1", "2.5", "vlan20", "[20, 30]", "20, 30", ""]) {
    it(`rejects "${written}"`, () =>
      expect(problemsOf(`vlan: ${written}`)).to.match(/^1: vlan .*; write a VLAN ID from 1 to 4094/));
  }
});

describe("staticRoutes in the config file", () => {
  const file = (entry: string, rest = "") =>
    `staticRoutes:\n  - { to: 10.20.0.0/16, gateway: 192.168.1.254 }\n  - { ${entry} }\n${rest}`;
  const PLAN = "addressPlan: { mesh: 172.20.0.0/16, services: 172.21.0.0/16, pods: 100.64.0.0/12 }";
  const via = "gateway: 192.168.1.1";

  for (const [entry, problem, rest] of [
    [`to: 10.30.0.0, ${via}`, "to of staticRoutes entry 2 needs a prefix length"],
    [`to: 10.30.0.0/33, ${via}`, "needs a prefix length"],
    [`to: 10.30.0.1/16, ${via}`, "has host bits set"],
    [`to: fd00::/64, ${via}`, "is not an IPv4 network"],
    [`to: 0.0.0.0/0, ${via}`, "is the default route"],
    [`to: 224.0.0.0/4, ${via}`, "overlaps a reserved range"],
    [`to: 10.20.0.0/16, ${via}`, "is the same as in entry 1"],
    [`to: 10.0.0.0/8, ${via}`, "overlaps the cluster's default mesh network, 10.86.0.0/16"],
    [`to: 10.113.0.0/24, ${via}`, "default pods network"],
    [`to: 172.21.3.0/24, ${via}`, "overlaps addressPlan.services", PLAN],
    ["to: 10.30.0.0/16", "gateway of staticRoutes entry 2 is missing"],
    ["to: 10.30.0.0/16, gateway: 192.168.1.1/24", "is not an IPv4 address"],
    ["to: 10.30.0.0/16, gateway: 127.0.0.1", "is in a reserved range"],
    [
      "to: 10.30.0.0/16, gateway: 192.168.2.1",
      "is outside the subnets",
      "staticAddresses: [{ address: 192.168.1.5/24 }]",
    ],
  ] as const) {
    it(`rejects ${entry}`, () => {
      expect(problemsOf(file(entry, rest)))
        .to.match(/^3: .*$/)
        .and.contain(problem);
    });
  }

  it("accepts the default ranges if addressPlan has others", () => {
    expect(read(file(`to: 10.0.0.0/8, ${via}`, PLAN)).staticRoutes?.[1]).to.deep.equal({
      to: "10.0.0.0/8",
      gateway: "192.168.1.1",
    });
  });

  it("accepts any gateway while some NIC may use DHCP", () => {
    const addresses = "staticAddresses: [{ mac: 02:00:00:00:00:01, address: 172.16.0.5/24 }]";
    expect(read(file(`to: 10.30.0.7/32, ${via}`, addresses)).staticRoutes).to.have.length(2);
  });
});

describe("install and controlPlane in the config file", () => {
  it("keeps a serial number that looks like a number", () => {
    expect(read("install: { erase: Always, disk: 0012e4 }\ncontrolPlane: never")).to.deep.equal({
      install: { erase: "always", disk: "0012e4" },
      controlPlane: "never",
    });
  });

  for (const list of [
    "[0012e4, WD-1]",
    "0012e4, WD-1",
    "\n    - 0012e4\n    - WD-1",
    "\n\t– 0012e4\n– WD-1",
  ]) {
    it(`reads the disks ${JSON.stringify(list)} as a list`, () => {
      expect(read(`install:\n  disk: ${list}`)).to.deep.equal({ install: { disk: ["0012e4", "WD-1"] } });
    });
  }

  it("rejects an empty list of disks, and names the line of a wrong entry", () => {
    for (const value of ["", "[]"])
      expect(problemsOf(`install:\n  disk: ${value}`)).to.match(/^2: install.disk is empty/);
    expect(problemsOf("install:\n  disk:\n    - WD-1\n    - sdb")).to.match(
      /^4: install.disk entry 2 is a device name/,
    );
  });

  it("rejects a device name that can change", () => {
    expect(problemsOf("install:\n  disk: /dev/sda")).to.match(/^2: install.disk is a device name/);
  });
});
