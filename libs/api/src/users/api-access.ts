import { z } from "zod";
import { patternString } from "../resources/rules.ts";

/** The TCP port at which the servers offer the Kubernetes API to the LAN. */
export const API_LAN_PORT = 16_443;

const OCTET = "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";

export const ApiAccess = z.object({
  address: patternString(
    new RegExp(`^(${OCTET}[.]){3}${OCTET}$`),
    15,
    "must be an IPv4 address, for example 192.168.1.250",
  )
    .optional()
    .describe(
      "A floating address on the LAN. One server has it, and another takes it over if that one fails.",
    ),
  dhcpClientId: patternString(/^([0-9a-f]{2}){2,32}$/, 64, "must be 2 to 32 bytes in lowercase hexadecimal")
    .optional()
    .describe(
      "The client identifier under which the address is leased by DHCP. Absent for a static address.",
    ),
});
export type ApiAccess = z.output<typeof ApiAccess>;
