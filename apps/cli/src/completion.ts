/** Generates shell completion scripts from the commands' usage lines and option lists. */
import { UsageError, type Command, type CommandGroup } from "./command.ts";

export interface Completions {
  readonly flags: readonly string[];
  readonly subcommands: readonly string[];
  /** For each flag that takes a value, the values to offer; none if it is free text. */
  readonly values: ReadonlyMap<string, readonly string[]>;
  /** Whether an argument is a file on this host. */
  readonly takesFile: boolean;
}

/** A flag in a usage line, with its value if it has one: "--nodes N", "--network lan|link-local". */
const USAGE_FLAG = /(?<![\w-])(--?[a-z][a-z-]*)(?: (\w[\w|-]*))?/g;

export function completionsOf({ usage, details }: Command): Completions {
  const shortForms = details.flatMap((line) => [...line.matchAll(/^(-[a-z]), (--[a-z-]+)/g)]);
  const found = [...usage.matchAll(USAGE_FLAG)].flatMap(([, flag = "", value]) => {
    const long = shortForms.find(([, short]) => short === flag)?.[2];
    return (long === undefined ? [flag] : [flag, long]).map((name) => ({ name, value }));
  });
  return {
    flags: [...found.map(({ name }) => name), "--help"],
    subcommands: literalsOf(usage.replace(USAGE_FLAG, "")),
    values: new Map(
      found.flatMap(({ name, value }) => (value === undefined ? [] : [[name, literalsOf(value)]])),
    ),
    takesFile: usage.includes("FILE"),
  };
}

function literalsOf(text: string): readonly string[] {
  return text.split(/[\s|[\]]+/).filter((word) => /^[a-z][a-z-]*$/.test(word));
}

export function renderCompletion(shell: string, groups: readonly CommandGroup[]): string {
  if (shell === "bash") return bash(groups);
  if (shell === "zsh") return zsh(groups);
  if (shell === "fish") return fish(groups);
  throw new UsageError(`unknown shell "${shell}": expected bash, zsh or fish`);
}

/**
 * Maps "COMMAND:PREVIOUS-WORD" patterns to the words to offer, the first match winning. COMMAND is empty while the command
 * itself is being completed, and has no `lab` prefix.
 */
function rulesOf(
  groups: readonly CommandGroup[],
): readonly { pattern: string; words: string; isFile?: boolean }[] {
  const commands = groups.flatMap((group) => group.commands);
  const names = (some: readonly Command[]): string => some.map(({ name }) => name).join(" ");
  const all = [names(commands), ...groups.flatMap(({ prefix }) => prefix ?? [])].join(" ");
  return [
    ...groups.flatMap((group) =>
      group.prefix === undefined ? [] : { pattern: `:${group.prefix}`, words: names(group.commands) },
    ),
    { pattern: ":*", words: all },
    { pattern: "help:help", words: all },
    ...commands.flatMap((command) => {
      const { name } = command;
      const { flags, subcommands, values, takesFile } = completionsOf(command);
      const [first] = subcommands;
      return [
        ...[...values].map(([flag, words]) => ({ pattern: `${name}:${flag}`, words: words.join(" ") })),
        ...(takesFile ? [{ pattern: `${name}:${first ?? name}`, words: "", isFile: true }] : []),
        ...(first === undefined
          ? []
          : [{ pattern: `${name}:${name}`, words: [...subcommands, ...flags].join(" ") }]),
        { pattern: `${name}:*`, words: flags.join(" ") },
      ];
    }),
  ];
}

function prefixesOf(groups: readonly CommandGroup[]): readonly string[] {
  return groups.flatMap(({ prefix }) => prefix ?? []);
}

/** The bash or zsh line that skips a prefix. It is empty without prefixes, because `case` needs a pattern. */
function skipPrefix(groups: readonly CommandGroup[], word: string, at: number): string {
  const pattern = prefixesOf(groups).join("|");
  return pattern === "" ? "" : `\n  case ${word} in ${pattern}) at=${at} ;; esac`;
}

function bash(groups: readonly CommandGroup[]): string {
  const cases = rulesOf(groups).map(({ pattern, words, isFile }) =>
    isFile ? `    ${pattern}) compopt -o default 2>/dev/null ;;` : `    ${pattern}) offers="${words}" ;;`,
  );
  return `# bash completion for cluster-os
_cluster_os() {
  local at=1 name="" offers=""${skipPrefix(groups, "${COMP_WORDS[1]}", 2)}
  ((COMP_CWORD > at)) && name=\${COMP_WORDS[at]}
  case $name:\${COMP_WORDS[COMP_CWORD - 1]} in
${cases.join("\n")}
  esac
  mapfile -t COMPREPLY < <(compgen -W "$offers" -- "\${COMP_WORDS[COMP_CWORD]}")
}
complete -F _cluster_os cluster-os
`;
}

function zsh(groups: readonly CommandGroup[]): string {
  const cases = rulesOf(groups).map(
    ({ pattern, words, isFile }) => `    ${pattern}) ${isFile ? "_files" : `compadd -- ${words}`} ;;`,
  );
  return `#compdef cluster-os
_cluster-os() {
  local at=2 name=""${skipPrefix(groups, "$words[2]", 3)}
  ((CURRENT > at)) && name=$words[at]
  case "\${name}:\${words[CURRENT-1]}" in
${cases.join("\n")}
  esac
}
# Autoloaded from fpath, this file is the completion function; sourced, it registers the function.
if [[ $funcstack[1] == _cluster-os ]]; then _cluster-os "$@"; else compdef _cluster-os cluster-os; fi
`;
}

function fish(groups: readonly CommandGroup[]): string {
  const cases = rulesOf(groups).map(
    ({ pattern, words, isFile }) =>
      `    case '${pattern}'\n      ${isFile ? "__fish_complete_path (commandline -ct)" : `printf '%s\\n' ${words}`}`,
  );
  return `# fish completion for cluster-os
function __cluster_os_offers
  set -l words (commandline -opc)
  set -l name "$words[2]"
  contains -- "$name" ${prefixesOf(groups).join(" ")}; and set name "$words[3]"
  switch "$name:$words[-1]"
${cases.join("\n")}
  end
end
complete -c cluster-os -f -a '(__cluster_os_offers)'
`;
}
