import { z } from "zod";
import { listMap } from "../resources/lists.ts";
import { patternString } from "../resources/rules.ts";

const LABEL = "[a-zA-Z0-9]([a-zA-Z0-9-]*[a-zA-Z0-9])?";
const PORT = "[1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]";
const HOST = String.raw`(${LABEL}(\.${LABEL})*|\[[0-9a-fA-F:]{2,39}\])(:(${PORT}))?`;

// These settings are logged and stored on every node, so they must not hold credentials.
export const ProxyUrl = patternString(
  new RegExp(`^https?://${HOST}/?$`),
  256,
  "must be an http or https URL without a user name, password or path, for example http://proxy.example.org:3128",
);
const MirrorUrl = patternString(
  new RegExp(`^https?://${HOST}(/[a-zA-Z0-9._/-]*)?$`),
  256,
  "must be an http or https URL without a user name, password or query, for example https://mirror.example.org:5000",
);

const Mirror = z.object({
  registry: patternString(
    new RegExp(`^([*]|${HOST})$`),
    253,
    "must be * or a host with an optional port, for example registry.example.org:5000",
  ).describe("The registry as image names write it, or `*` for all that have no entry."),
  urls: z
    .array(MirrorUrl)
    .min(1)
    .max(4)
    .describe("Tried in order, before the registry itself. `/v2` is appended unless the path contains it."),
});

const Certificates = patternString(
  /^\s*(-----BEGIN CERTIFICATE-----\s+MI[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----\s*)+$/,
  16_384,
  "must be certificates in PEM format, without a private key or other text",
);

export const RegistrySettings = z.object({
  mirrors: listMap(Mirror, ["registry"], 32, "Mirrors of registries."),
  certificateAuthorities: z
    .array(Certificates)
    .max(8)
    .optional()
    .describe("PEM certificates of CAs that all image pulls trust, in addition to the system's."),
});
export type RegistrySettings = z.infer<typeof RegistrySettings>;
