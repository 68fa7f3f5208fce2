import { z } from "zod";
import { patternString } from "../../resources/rules.ts";

const HOST = /^[A-Za-z0-9]([A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$/;

export const MailRelay = z.object({
  host: patternString(HOST, 253, "host must be a host name or an IPv4 address").describe("The SMTP server."),
  port: z
    .int()
    .min(1)
    .max(65_535)
    .optional()
    .describe("Port of the SMTP server. Defaults to 587 for StartTLS, 465 for TLS and 25 for None."),
  encryption: z
    .enum(["StartTLS", "TLS", "None"])
    .default("StartTLS")
    .describe("The server's certificate is verified. With None, a login is never sent."),
  sender: patternString(
    /^[A-Za-z0-9._+-]+@[A-Za-z0-9.-]+$/,
    254,
    "sender must be a plain mail address, for example slurm@example.org",
  ).describe("Address that the mail comes from."),
  domain: patternString(HOST, 253, "domain must be a domain name, for example example.org")
    .optional()
    .describe(
      "Appended to recipients without a domain, such as the user name of a job without `--mail-user`. If absent, they get no mail.",
    ),
});
