/** The `pip:` section, whose entries are the lines of a requirements file. Only wheels can be installed. */
import { quote, type Entry, type EnvironmentDocument } from "./document.ts";
import type { PipRequest } from "./request.ts";
import { urlProblem } from "./urls.ts";

const USE_VENV =
  "load the environment and install it in your own `python -m venv --system-site-packages DIRECTORY`";
const LOCAL = `local files cannot be installed, because only the environment.yml is sent; name a released version, or ${USE_VENV}`;

/** Options that make no difference when wheels are installed in a new environment. */
const WITHOUT_EFFECT = /^(-U|--(upgrade|no-cache-dir|prefer-binary|only-binary|no-build-isolation))$/;

export function readPip(document: EnvironmentDocument, entries: readonly Entry[]): PipRequest {
  const pip: PipRequest = { requirements: [], extraIndexUrls: [], findLinks: [], pre: false };
  for (const entry of entries) {
    const text = entry.text.replace(/(^| +)#.*/, "");
    const problem = text === "" ? undefined : addLine(pip, text);
    if (problem !== undefined) document.refuse(entry, problem);
  }
  return pip;
}

/** Returns the problem of a line that cannot be added. */
function addLine(pip: PipRequest, text: string): string | undefined {
  if (/(^|[ @=])(git|hg|svn|bzr)(\+\w+[:@]|:\/\/)/.test(text))
    return `packages cannot be installed from a source repository; name a released version or the URL of a wheel, or ${USE_VENV}`;
  const [, option, value = ""] = /^(--[\w-]*|-\w?)[ =]*(.*)$/.exec(text) ?? [];
  if (option !== undefined) return addOption(pip, option, value);
  pip.requirements.push(text);
  return requirementProblem(text);
}

function addOption(pip: PipRequest, option: string, value: string): string | undefined {
  if (/^(-e|--editable)$/.test(option)) return LOCAL;
  if (/^(-r|-c|--requirement|--constraint)$/.test(option))
    return `${option} names another file, but only the environment.yml is sent; paste that file's lines under \`- pip:\``;
  const isFlag = option === "--pre" || WITHOUT_EFFECT.test(option);
  if (value.includes(" ") || (isFlag && option !== "--only-binary" && value !== ""))
    return `put ${option} on a line of its own`;
  pip.pre ||= option === "--pre";
  if (isFlag) return undefined;
  if (/^(-i|--index-url)$/.test(option)) pip.indexUrl = value;
  else if (option === "--extra-index-url") pip.extraIndexUrls.push(value);
  else if (/^(-f|--find-links)$/.test(option)) pip.findLinks.push(value);
  else
    return `the pip option ${quote(option)} is not supported; remove it (supported: --index-url, --extra-index-url, --find-links, --pre)`;
  return urlProblem(value);
}

function requirementProblem(text: string): string | undefined {
  if (/ --?[a-z]/.test(text))
    return "a package is followed by an option; remove it, or put it on a line of its own";
  const [requirement = ""] = text.split(";");
  const [url] = /\b(?!file:)[a-z]+:\/\/\S+/.exec(requirement) ?? [];
  if (url !== undefined) {
    const isWheel = /\.whl($|[?#])/.test(url);
    return (
      urlProblem(url) ?? (isWheel ? undefined : `this URL is not a wheel; use a .whl file, or ${USE_VENV}`)
    );
  }
  if (/^[.~]|[/\\@]|\.(whl|zip|tar\.gz) *$/.test(requirement)) return LOCAL;
  if (/^[a-z0-9][\w.-]* *(\[[\w., -]*\] *)?($|[(<>]|[=!~]=)/i.test(requirement)) return undefined;
  return `${quote(text)} is not a pip requirement; write NAME or NAME==VERSION, with two equals signs`;
}
