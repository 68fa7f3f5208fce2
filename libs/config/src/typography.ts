/** The characters that word processors and web pages put in place of plain ones. */

/** Zero-width spaces, direction marks, the soft hyphen and the byte order mark. */
export const ZERO_WIDTH = /[\u00AD\u200B\u200E\u200F\u202A-\u202E\u2060\uFEFF]/g;
/** Non-breaking spaces and spaces of other widths. */
export const SPECIAL_SPACE = /[\u00A0\u2000-\u200A\u202F\u205F\u3000]/g;
export const DASH = /[\u2010-\u2015\u2212]/g;
/** The wide forms of ASCII characters that East Asian keyboards produce. */
const FULL_WIDTH = /[\uFF01-\uFF5E]/g;
export const SINGLE_QUOTES = "'‘’‚‛";
export const DOUBLE_QUOTES = '"“”„‟«»';

/** Fields whose text is used exactly as written, because any character can be part of it. */
export const VERBATIM_FIELDS: ReadonlySet<string> = new Set(["ssid", "password"]);

/** Removes zero-width characters and replaces special spaces. */
export function plainSpaces(text: string): string {
  return text.replaceAll(ZERO_WIDTH, "").replaceAll(SPECIAL_SPACE, " ");
}

/** Removes visible and invisible white space from both ends. */
export function trimInvisible(text: string): string {
  const visible = text.replaceAll(ZERO_WIDTH, " ");
  return text.slice(visible.length - visible.trimStart().length, visible.trimEnd().length);
}

/** The quotes that can close the quote at the start of `text`; undefined if it does not start with a quote. */
export function closingQuotes(text: string): string | undefined {
  return [SINGLE_QUOTES, DOUBLE_QUOTES].find((quotes) => text !== "" && quotes.includes(text.charAt(0)));
}

/** Removes a pair of quotes around the whole text. */
export function unquote(text: string): string {
  return text.length > 1 && closingQuotes(text)?.includes(text.slice(-1)) ? text.slice(1, -1) : text;
}

/** The text of a value in which typographic characters can only be a mistake. */
export function plainText(text: string): string {
  const narrow = text.replaceAll(FULL_WIDTH, (character) => character.normalize("NFKC"));
  return unquote(plainSpaces(narrow).trim()).trim().replaceAll(DASH, "-");
}
