import { quote, type Entry, type EnvironmentDocument } from "./document.ts";
import type { EnvironmentRequest } from "./request.ts";
import { urlProblem } from "./urls.ts";

const CONDA_FORGE = "conda-forge";

/** Whether the channel is `defaults` or one of its parts. */
export function isDefaults(channel: string): boolean {
  return /^(defaults|pkgs\/(main|r|free|msys2))$/.test(channel);
}

interface Channels extends Pick<EnvironmentRequest, "channels" | "addedChannels" | "replacementChannel"> {
  /** The channels without conda's rule, where an empty list counts as conda-forge. */
  readonly written: string[];
}

/** The listed channels, then the default ones unless `nodefaults` is listed, then those that only a `channel::package` names. */
export function readChannels(
  document: EnvironmentDocument,
  listed: readonly Entry[],
  ofPackages: readonly Entry[],
  defaultChannels: readonly string[],
): Channels {
  const resolve = (entry: Entry): readonly string[] => {
    const channel = entry.text.replace(/(\/(linux-64|linux-aarch64|noarch))?\/?$/, "");
    if (channel === "nodefaults") return [];
    if (isDefaults(channel)) {
      if (defaultChannels.length > 0) return defaultChannels;
      document.notes.push(`${CONDA_FORGE} is used in place of "defaults", which is not configured`);
      return [CONDA_FORGE];
    }
    const problem = channelProblem(channel);
    if (problem !== undefined) document.reject(entry, problem);
    return [channel];
  };
  const [own, named] = [listed.flatMap(resolve), ofPackages.flatMap(resolve)];
  const defaults = defaultChannels.length > 0 ? defaultChannels : [CONDA_FORGE];
  const hasNoDefaults = listed.some(({ text }) => text === "nodefaults");
  const first = own.length > 0 ? own : [CONDA_FORGE];
  const channels = [...new Set([...(hasNoDefaults ? first : [...own, ...defaults]), ...named])];
  const added = channels.filter((one) => !own.includes(one) && !named.includes(one));
  const isExtended = own.length > 0 && added.length > 0;
  if (isExtended)
    document.notes.push(
      `new builds also use the default channel ${added.join(", ")}; list nodefaults to prevent that`,
    );
  const wantsDefaults =
    (!hasNoDefaults && added.length > 0) || [...listed, ...ofPackages].some(({ text }) => isDefaults(text));
  return {
    channels,
    ...(isExtended && { addedChannels: added }),
    ...(wantsDefaults && defaultChannels.length === 0 && { replacementChannel: CONDA_FORGE }),
    written: [...new Set([...first, ...named])],
  };
}

function channelProblem(channel: string): string | undefined {
  if (/^file:\/\/\/\S+$/.test(channel)) return undefined;
  if (/^(file:|[./~\\]|[a-z]:[\\/]|local$)/i.test(channel))
    return (
      "this channel is a directory on the computer that wrote the file; replace it with the channel's URL, " +
      "or write file:///FULL/PATH with three slashes and use `cluster-os env build` on that computer"
    );
  if (channel.includes(":")) return urlProblem(channel);
  if (/^\w[\w./-]*$/.test(channel)) return undefined;
  return `${quote(channel)} is not a channel; write one name or URL on each line, such as \`- ${CONDA_FORGE}\``;
}
