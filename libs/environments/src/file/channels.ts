import { quote, type Entry, type EnvironmentDocument } from "./document.ts";
import { urlProblem } from "./urls.ts";

const CONDA_FORGE = "conda-forge";

/** Whether the channel is `defaults` or one of its parts. */
export function isDefaults(channel: string): boolean {
  return /^(defaults|pkgs\/(main|r|free|msys2))$/.test(channel);
}

/** The listed channels in their order, followed by those that only a `channel::package` names. */
export function readChannels(
  document: EnvironmentDocument,
  listed: readonly Entry[],
  ofPackages: readonly Entry[],
  defaultChannels: readonly string[],
): string[] {
  const resolve = (entry: Entry): readonly string[] => {
    const channel = entry.text.replace(/(\/(linux-64|noarch))?\/?$/, "");
    if (channel === "nodefaults") return [];
    if (isDefaults(channel)) {
      if (defaultChannels.length > 0) return defaultChannels;
      document.notes.push(`${CONDA_FORGE} is used in place of "defaults", which is not configured`);
      return [CONDA_FORGE];
    }
    const problem = channelProblem(channel);
    if (problem !== undefined) document.refuse(entry, problem);
    return [channel];
  };
  const channels = listed.flatMap(resolve);
  return [...new Set([...(channels.length > 0 ? channels : [CONDA_FORGE]), ...ofPackages.flatMap(resolve)])];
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
