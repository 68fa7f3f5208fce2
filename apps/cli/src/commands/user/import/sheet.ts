/** Finds the table in a CSV file, whatever its encoding, separator and title. */
import { decodeConfigFile, encodingOf, MAX_CONFIG_FILE_BYTES, plainSpaces } from "@cluster-os/config";
import { CsvError, parse } from "csv-parse/sync";

export const MAX_SHEET_BYTES: number = MAX_CONFIG_FILE_BYTES;
/** How many rows with content are searched for the header. */
const HEADER_ROWS = 30;
/** The library is slow on rows of unequal length. */
const MAX_LINES = 5000;
const SEPARATORS = [",", ";", "\t", "|"];
const SAVE_AS = 'save it as "CSV UTF-8"';

/** Matched against a heading's letters, in lower case. */
const HEADINGS = {
  userName: /^(user(name)?|(sis)?login(name|id)?|account(name)?|netid|benutzername)$/,
  email: /^(student|user)?e?mail(add?resse?)?$/,
  fullName: /^((full|display|real|student)name|student)$/,
  name: /^name$/,
  firstName: /^(first|(first|given|fore|vor)names?)$/,
  lastName: /^(last|(last|family|sur|nach)name)$/,
  groups: /^(groups?|groupname|gruppe)$/,
  sshKeys: /^(ssh|(ssh)?pub(lic)?|publicssh)keys?$/,
} as const;
export type Column = keyof typeof HEADINGS;

export interface Row {
  /** As a spreadsheet counts. */
  readonly number: number;
  readonly cells: readonly string[];
  readonly hasBadQuote: boolean;
}

export interface Sheet {
  readonly header: Row;
  readonly columns: readonly (Column | undefined)[];
  readonly rows: readonly Row[];
  readonly isUnicode: boolean;
}

/** Returns the table, or the reason why there is none. */
export function readSheet(bytes: Uint8Array): Sheet | string {
  const text = plainSpaces(decodeConfigFile(bytes)).replaceAll(/\r{0,2}\n|\r/g, "\n");
  if (/^(PK\p{Cc}|ÐÏ\p{Cc}à|\s*<[?!h]|\{\\rtf|%PDF)/u.test(text))
    return `the file is a workbook or a document, not CSV; ${SAVE_AS}`;
  if (bytes.length > MAX_SHEET_BYTES)
    return `the file is larger than ${MAX_SHEET_BYTES / 1024} KiB; delete unused columns, or split it`;
  if (text.includes("\0")) return `the file is damaged, or has an unknown encoding; ${SAVE_AS}`;
  const lines = text.split("\n");
  const end = lines.findLastIndex((line) => !/^([\s,;|]|"")*$/.test(line)) + 1;
  if (end > MAX_LINES) return `the file has more than ${MAX_LINES} lines; delete empty rows, or split it`;
  if (end === 0) return "the file is empty; write a header row, and a row for each person";
  const [best] = SEPARATORS.flatMap((separator) => {
    const all = readRows(lines.slice(0, end).join("\n"), separator);
    return all.slice(0, HEADER_ROWS).map((header) => ({ all, header, columns: columnsOf(header) }));
  })
    .filter(({ columns }) => (["userName", "email", "name"] as const).some((name) => columns.includes(name)))
    .sort(
      (left, right) =>
        new Set([undefined, ...right.columns]).size - new Set([undefined, ...left.columns]).size,
    );
  if (best === undefined)
    return 'no header row has a column "user name" or "email"; add one, with commas, semicolons or tabs between the columns';
  const { all, header, columns } = best;
  const twice = columns.findIndex((column, at) => column !== undefined && columns.indexOf(column) < at);
  if (twice >= 0)
    return `row ${header.number}: columns ${columns.indexOf(columns[twice]) + 1} and ${twice + 1} have the same meaning; rename one of them`;
  const rows = all.filter(
    ({ number, cells }) => number > header.number && cells.join() !== header.cells.join(),
  );
  return { header, columns, rows, isUnicode: encodingOf(bytes) !== "windows-1252" };
}

/** Canvas puts an ID after the name of an assignment, which may be "Group" or "Email". */
function columnsOf({ cells }: Row): readonly (Column | undefined)[] {
  const isCanvas = cells.some((heading) => /^sis.?login/i.test(heading));
  return cells.map((heading) => (isCanvas && /\(\d+\)$/.test(heading) ? undefined : columnOf(heading)));
}

function columnOf(heading: string): Column | undefined {
  const letters = heading.toLowerCase().replaceAll(/\([^()]*\)|[\s"“”'*#:._\p{Pd}]/gu, "");
  return (Object.keys(HEADINGS) as Column[]).find((column) => HEADINGS[column].test(letters));
}

/** The rows with content. An unclosed quote ends the list. */
function readRows(text: string, delimiter: string): readonly Row[] {
  const rows: Row[] = [];
  const bytes = Buffer.from(text);
  // The library counts a tab as white space, even when it is the separator.
  const options = { delimiter, relax_column_count: true, ltrim: delimiter !== "\t" };
  let start = 0;
  const add = (cells: string[], { bytes: end }: { readonly bytes: number }): null => {
    // A stray quote is harmless within a line. Across lines, it would hide people.
    const hasBadQuote =
      cells.join().includes("\n") && !parses(() => parse(bytes.subarray(start, end), options));
    // The library keeps the quotes of a cell that a space follows.
    const plain = cells.map((cell) =>
      cell
        .replace(/^"([^"]*)"\s+$/, "$1")
        .trim()
        .normalize(),
    );
    rows.push({ number: rows.length + 1, cells: plain, hasBadQuote });
    start = end;
    return null;
  };
  if (!parses(() => parse(bytes, { ...options, relax_quotes: true, on_record: add })))
    rows.push({ number: rows.length + 1, cells: [], hasBadQuote: true });
  return rows.filter(({ cells, hasBadQuote }) => hasBadQuote || cells.some(Boolean));
}

/** The library's messages quote the input, which could hold a secret. */
function parses(attempt: () => unknown): boolean {
  try {
    attempt();
    return true;
  } catch (error) {
    if (error instanceof CsvError) return false;
    throw error;
  }
}
