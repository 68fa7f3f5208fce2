/** Shell completion scripts. Each finds the command in the words so far, and looks up "COMMAND:PREVIOUS-WORD" in the rules. */
import { flagsOf, listed, walk, type Entry } from "./tree.ts";

interface Rule {
  readonly pattern: string;
  readonly words: string;
  readonly hasFiles: boolean;
}

const FILE = /FILE|PATH|BUNDLE|DISK|SOURCE/;

export const COMPLETIONS: ReadonlyMap<string, (root: Entry) => string> = new Map(
  Object.entries({ bash, zsh, fish }),
);

function keyOf({ path }: Entry): string {
  return path.replaceAll(" ", "/");
}

/** The first match wins. */
function rulesOf(root: Entry): readonly Rule[] {
  return walk(root).flatMap((entry) => {
    const rule = (previous: string, words: readonly string[] = [], placeholder = ""): Rule => ({
      pattern: `${keyOf(entry)}:${previous}`,
      words: words.join(" "),
      hasFiles: FILE.test(placeholder),
    });
    const flags = flagsOf(entry.flags);
    const names = entry.choices ?? listed(entry.name === "help" ? root : entry).map(({ name }) => name);
    return [
      ...flags.flatMap(({ spellings, choices, placeholder }) =>
        placeholder ? spellings.map((flag) => rule(flag, choices, placeholder)) : [],
      ),
      rule("*", [...names, ...flags.flatMap(({ spellings }) => spellings), "--help"], entry.args),
    ];
  });
}

function bash(root: Entry): string {
  const cases = rulesOf(root).map(
    ({ pattern, words, hasFiles }) =>
      `    ${pattern}) offers="${words}"${hasFiles ? "; compopt -o default 2>/dev/null" : ""} ;;`,
  );
  return `# bash completion for cluster-os
_cluster_os() {
  local name=cluster-os word offers=""
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case $name/$word in ${walk(root).map(keyOf).join("|")}) name+=/$word ;; esac
    [[ $name != cluster-os ]] || return 0
  done
  case $name:\${COMP_WORDS[COMP_CWORD - 1]} in
${cases.join("\n")}
  esac
  # Flags are offered only after a dash, because bash lists files only if nothing else matches.
  [[ \${COMP_WORDS[COMP_CWORD]} == -* ]] || offers=$(compgen -W "$offers" -X '-*')
  mapfile -t COMPREPLY < <(compgen -W "$offers" -- "\${COMP_WORDS[COMP_CWORD]}")
}
complete -F _cluster_os cluster-os
`;
}

function zsh(root: Entry): string {
  const cases = rulesOf(root).map(
    ({ pattern, words, hasFiles }) => `    ${pattern}) compadd -- ${words}${hasFiles ? "; _files" : ""} ;;`,
  );
  return `#compdef cluster-os
_cluster-os() {
  local name=cluster-os word
  for word in $words[2,CURRENT-1]; do
    case $name/$word in ${walk(root).map(keyOf).join("|")}) name+=/$word ;; esac
  done
  case "\${name}:\${words[CURRENT-1]}" in
${cases.join("\n")}
  esac
}
# Autoloaded from fpath, this file is the completion function; sourced, it registers the function.
if [[ $funcstack[1] == _cluster-os ]]; then _cluster-os "$@"; else compdef _cluster-os cluster-os; fi
`;
}

function fish(root: Entry): string {
  const cases = rulesOf(root).map(
    ({ pattern, words, hasFiles }) =>
      `    case '${pattern}'\n      printf '%s\\n' ${words}${hasFiles ? "; __fish_complete_path (commandline -ct)" : ""}`,
  );
  return `# fish completion for cluster-os
function __cluster_os_offers
  set -l words (commandline -opc)
  set -l name cluster-os
  for word in $words[2..]
    contains -- "$name/$word" ${walk(root).map(keyOf).join(" ")}; and set name "$name/$word"
  end
  switch "$name:$words[-1]"
${cases.join("\n")}
  end
end
complete -c cluster-os -f -a '(__cluster_os_offers)'
`;
}
