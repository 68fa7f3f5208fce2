import { z } from "zod";
import { ProxyUrl } from "../images/registries.ts";
import { boundedDuration } from "../resources/duration.ts";
import { listMap } from "../resources/lists.ts";
import { patternString } from "../resources/rules.ts";
import { StorageSize } from "../storage/size.ts";

// Every node stores these settings in a readable file, so they must not hold credentials.
const WebAddress = patternString(
  /^https?:\/\/[\w.:[\]-]+(\/[\w.~%+=,:@/-]*)?$/,
  512,
  "must be an http or https URL without a user name, password or query",
);
const Channel = patternString(
  /^([A-Za-z0-9_][A-Za-z0-9_./-]*|(https?:\/\/[\w.:[\]-]+|file:\/\/)(\/[\w.~%+=,:@/-]*)?)$/,
  512,
  "must be a channel's name, or its URL without a user name, password or query",
);

export const ProxySettings = z.object({
  url: ProxyUrl.describe("The proxy for HTTP and HTTPS, for example http://proxy.example.org:3128."),
  noProxy: z
    .array(patternString(/^[A-Za-z0-9_.:/*-]+$/, 253, "must be one host name, domain or IP address"))
    .max(64)
    .optional()
    .describe("Hosts, domains and IP addresses that are contacted directly."),
});
export type ProxySettings = z.infer<typeof ProxySettings>;

const Mirror = z.object({
  channel: Channel.describe("The channel's name or URL, as environment files write it."),
  url: WebAddress.describe("The URL that is used instead."),
});

export const EnvironmentSettings = z.object({
  mirrors: listMap(Mirror, ["channel"], 32, "Mirrors of conda channels."),
  defaultChannels: z
    .array(Channel)
    .min(1)
    .max(8)
    .optional()
    .describe("The channels that `defaults` stands for. If absent, it stands for conda-forge."),
  pipIndexUrl: WebAddress.optional().describe("The package index for `pip:` sections that name none."),
  maxDownloadSize: StorageSize.default("10Gi").describe(
    "An environment whose packages are larger in total is rejected before the download. Its image may be twice this size.",
  ),
  keepUnusedFor: boundedDuration(
    { leastS: 1 },
    "must be a duration of at least 1s in hours, minutes and seconds, for example 30m or 168h",
  )
    .default("168h")
    .describe(
      "The minimum time that a replaced version is kept, for example for open shells that have loaded it. Jobs and pods keep it longer.",
    ),
});
export type EnvironmentSettings = z.output<typeof EnvironmentSettings>;
