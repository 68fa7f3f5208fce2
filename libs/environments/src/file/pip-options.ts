/** The options of a requirements file that apply to all its packages. */
import { quote } from "./document.ts";
import type { PipRequest } from "./request.ts";
import { urlProblem } from "./urls.ts";

export type PipOptions = Omit<PipRequest, "requirements" | "constraints">;

const FLAG = /^(-U|--(pre|upgrade|no-cache-dir|prefer-binary|no-build-isolation))$/;
const IGNORED = /^--(only-binary|no-binary|trusted-host|use-feature)$/;

export function splitOption(text: string): { readonly option: string; readonly value: string } {
  const [, option = "", value = text] = /^(--[\w-]*|-\w?)[ =]*(.*)$/.exec(text) ?? [];
  return { option, value: value.replace(/^(["'])(.*)\1$/, "$2") };
}

/** Returns the problem of an option that cannot be added. */
export function addOption(options: PipOptions, text: string, notes: string[]): string | undefined {
  const { option, value } = splitOption(text);
  if (value.includes(" ") || (FLAG.test(option) && value !== "")) return `put ${option} on a line of its own`;
  options.pre ||= option === "--pre";
  if (IGNORED.test(option)) notes.push(`the pip option ${option} is ignored`);
  if (FLAG.test(option) || IGNORED.test(option)) return undefined;
  if (/^(-i|--index-url)$/.test(option)) options.indexUrl = value;
  else if (option === "--extra-index-url") options.extraIndexUrls.push(value);
  else if (/^(-f|--find-links)$/.test(option)) options.findLinks.push(value);
  else
    return `the pip option ${quote(option)} is not supported; remove it (supported: -r, -c, -e, --index-url, --extra-index-url, --find-links, --pre)`;
  return urlProblem(value);
}
