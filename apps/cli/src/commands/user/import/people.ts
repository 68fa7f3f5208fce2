/** Reads the people in a CSV file. */
import { Email, GroupName, UserName } from "@cluster-os/api";
import { FULL_NAME, LOGIN_NAME, MAX_FULL_NAME_LENGTH, plainText, readPublicKeys } from "@cluster-os/config";
import { isPerson } from "./placeholders.ts";
import { readSheet, type Column, type Row, type Sheet } from "./sheet.ts";

export const MAX_PEOPLE = 500;

/** What names in other 8-bit encodings look like when they are read as Windows-1252. */
const MISREAD = /[^\p{L}\p{ASCII}‘’“”–]|\p{Ll}(?![A-Z])\p{Lu}|\P{ASCII}{4}/u;

/** Also matches "Ada <ada+class@example.org>". */
const ADDRESS = /^(?:[^<@]*<)?(?:mailto:)?(([^\s@<+]+)(?:\+[^\s@]*)?@[\p{L}\d.-]+)>?$/u;

export interface Person {
  readonly row: number;
  readonly name: string;
  readonly fullName: string | undefined;
  readonly email?: string;
  /** What the file has, if that is not a valid user name. */
  readonly writtenName?: string;
  readonly sshKeys: readonly string[];
  readonly groups: readonly string[];
}

export interface Roster {
  readonly people: readonly Person[];
  /** How the file was interpreted. */
  readonly notes: readonly string[];
  readonly problems: readonly string[];
}

export function readPeople(bytes: Uint8Array): Roster {
  const failed = (problem: string): Roster => ({ people: [], notes: [], problems: [problem] });
  const read = readSheet(bytes);
  if (typeof read === "string") return failed(read);
  const sheet = {
    ...read,
    columns: read.columns.map((column) => (column === "name" ? meaningOfName(read) : column)),
  };
  const filled = sheet.rows.filter(({ cells }) => !/^(# |```)/.test(cells[0] ?? ""));
  const rows = filled.filter((row) => isPerson(row, sheet));
  const skipped = filled.filter((row) => !rows.includes(row));
  if (rows.length === 0) return failed("there are no people below the header; write a row for each person");
  if (rows.length > MAX_PEOPLE) return failed(`the file has more than ${MAX_PEOPLE} people; split it`);
  const people: Person[] = [];
  const problems: string[] = [];
  for (const row of rows) {
    const person = shapeProblem(row, sheet) ?? readPerson(row, sheet, people);
    if (typeof person === "string") problems.push(`row ${row.number}: ${person}`);
    else people.push(person);
  }
  const ignored = sheet.header.cells.filter((cell, at) => cell !== "" && sheet.columns[at] === undefined);
  const renamed = people.flatMap(({ name, writtenName }) =>
    writtenName ? `${quote(writtenName)} is ${name}` : [],
  );
  const notes = [
    ...skipped.map(
      ({ number, cells }) =>
        `Skipped row ${number}, which is not a person: ${quote(cells.find(Boolean) ?? "")}`,
    ),
    ...(renamed.length > 0 ? [`Changed into valid user names: ${renamed.join(", ")}`] : []),
    ...(ignored.length > 0 ? [`Ignored columns: ${ignored.map(quote).join(", ")}`] : []),
    ...(sheet.isUnicode ? [] : ["The file was read as Windows-1252; check the accents in the full names."]),
  ];
  return { people, notes, problems };
}

/** A column "name" holds user names or people's names. */
function meaningOfName({ columns, rows }: Sheet): Column | undefined {
  const logins = rows.filter(({ cells }) => LOGIN_NAME.test(cells[columns.indexOf("name")] ?? ""));
  const isAlone = !columns.includes("email") && !columns.includes("firstName");
  if (!columns.includes("userName") && (isAlone || logins.length * 2 >= rows.length)) return "userName";
  if (columns.includes("fullName")) return undefined;
  if (columns.includes("firstName") === columns.includes("lastName")) return "fullName";
  return columns.includes("firstName") ? "lastName" : "firstName";
}

function shapeProblem({ cells, hasBadQuote }: Row, { columns }: Sheet): string | undefined {
  if (hasBadQuote) return "a double quote is not closed at the end of its cell; close it or remove it";
  if (cells.slice(columns.length).some(Boolean))
    return "there are more cells than in the header; put double quotes around a cell that contains the separator";
  return undefined;
}

/** Returns the person, or what is wrong with the row. */
function readPerson(
  { number, cells }: Row,
  { columns, isUnicode }: Sheet,
  earlier: readonly Person[],
): Person | string {
  const cell = (column: Column): string =>
    (cells[columns.indexOf(column)] ?? "").replace(/^(\p{Pd}|#?n\/a)$/iu, "");
  // Brightspace puts # before a user name.
  const login = plainText(cell("userName")).replace(/^#/, "");
  const written = login || localPart(cell("email"));
  if (!written) return "there is neither a user name nor one e-mail address; fill one in, or delete the row";
  const given = (localPart(written) ?? written).toLowerCase();
  // Another name that is invalid may be a mistake, such as a number that a spreadsheet has rounded.
  const name = written !== login || localPart(login) || /^\d[\w-]*$/.test(given) ? validName(given) : given;
  const rule = UserName.safeParse(name).error?.issues.at(-1)?.message;
  if (rule !== undefined)
    return `${quote(written)} cannot be used: ${rule}; write a name in a column "user name"`;
  const twin = earlier.find((person) => person.name === name);
  if (twin) return `${name} is also in row ${twin.row}; delete one row, or give it another user name`;
  const email = addressOf(cell("email")) ?? addressOf(login);
  const sharer = earlier.find((person) => email !== undefined && person.email === email);
  if (sharer) return `${email} is also in row ${sharer.row}; give each person their own address, or none`;
  const fullName = withoutCommas(
    cell("fullName") || `${cell("firstName")} ${cell("lastName")}`.replaceAll(",", " "),
  );
  if (fullName.includes("\uFFFD") || (!isUnicode && MISREAD.test(fullName)))
    return 'the full name has an unknown encoding; save the file as "CSV UTF-8"';
  if (!FULL_NAME.test(fullName) || fullName.length > MAX_FULL_NAME_LENGTH)
    return `write the full name in at most ${MAX_FULL_NAME_LENGTH} characters, without colons or control characters`;
  const { keys = [], problem } =
    cell("sshKeys") === "" ? { keys: [], problem: undefined } : readPublicKeys(cell("sshKeys"));
  if (problem !== undefined) return `cannot use the SSH key: ${problem}`;
  const groups = cell("groups")
    .split(/[,;|\n]/)
    .map((group) => plainText(group).toLowerCase().replaceAll(/\s+/g, "-"))
    .filter(Boolean);
  const optional = { ...(email !== undefined && { email }), ...(name !== given && { writtenName: given }) };
  return (
    groupsProblem(groups) ?? {
      row: number,
      name,
      fullName: fullName || undefined,
      ...optional,
      sshKeys: keys,
      groups,
    }
  );
}

export function groupsProblem(groups: readonly string[]): string | undefined {
  for (const group of groups) {
    const rule = GroupName.safeParse(group).error?.issues.at(-1)?.message;
    if (rule !== undefined) return `${quote(group)} cannot be a group: ${rule}`;
  }
  return undefined;
}

function localPart(text: string): string | undefined {
  return ADDRESS.exec(plainText(text))?.[2];
}

/** Undefined unless a ClusterUser can store it. */
function addressOf(text: string): string | undefined {
  return Email.safeParse(ADDRESS.exec(plainText(text))?.[1]?.toLowerCase()).data;
}

/** For example u20231234 for a student number, and obrien for o'brien. Other invalid names stay as they are. */
function validName(name: string): string {
  const kept = name.normalize("NFD").replaceAll(/[\p{M}'’]/gu, "");
  const valid = kept
    .replace(/^(?=\d)/, "u")
    .slice(0, 31)
    .replace(/\.+$/, "");
  return LOGIN_NAME.test(valid) ? valid : name;
}

/** An account's full name cannot contain a comma. "Lovelace, Ada" becomes "Ada Lovelace". */
function withoutCommas(text: string): string {
  const [first = "", second = "", ...rest] = text.split(",");
  const isSuffix = /^(jr|sr|ii|iii|iv|ph\.?d)\.?$/i.test(second.trim());
  return [...(isSuffix ? [first, second] : [second, first]), ...rest]
    .join(" ")
    .replaceAll(/\s+/g, " ")
    .trim();
}

/** A long cell could be a private key, and control characters could reach the terminal. */
function quote(cell: string): string {
  return cell.length > 60 ? "a long cell" : `"${cell.replaceAll(/\p{C}/gu, "?")}"`;
}
