/** Recognizes files that users mistake for an environment.yml. */
import { foreignContent, type ConfigProblem } from "@cluster-os/config";

const LIST_PACKAGES = "list the packages that you need under `dependencies:` in an environment.yml";

/** These match the text, because recipes contain Jinja and are often not valid YAML. */
const OTHER_FILES: readonly (readonly [RegExp, string])[] = [
  [
    /^(imported_envs|builder_version|git_tag_for_env|external_dependencies|conda_build_configs) *:|^ *- +feedstock *:/,
    "this is an Open-CE build recipe, which lists feedstocks to compile, not packages to install; " +
      `put the URL of an Open-CE channel under \`channels:\` and ${LIST_PACKAGES} (see /usr/share/cluster-os/examples/open-ce.yaml)`,
  ],
  [/^apiVersion:/, "this is a Kubernetes manifest, not an environment.yml; use `kubectl apply -f` for it"],
  [/^package:|^\{%/, `this is a conda build recipe, a template or a lock file; ${LIST_PACKAGES}`],
  [
    /^@EXPLICIT/,
    "this is the output of `conda list --explicit`; use the output of `conda env export --from-history`",
  ],
  [/^\[(project|workspace|build-system|tool\.\S+)\]/, `this is a TOML file; ${LIST_PACKAGES}`],
];

export function otherFileProblem(text: string): ConfigProblem | undefined {
  const lines = text.split("\n");
  for (const [pattern, message] of OTHER_FILES) {
    const at = lines.findIndex((line) => pattern.test(line));
    if (at >= 0) return { line: at + 1, message };
  }
  return foreignContent(text);
}
