import { nearest } from "../nearest.ts";
import { checkedString } from "./field.ts";

/** Excludes paths, and abbreviations such as EST, which has no daylight saving time. */
export const TIME_ZONE: RegExp = /^(UTC|[A-Z][A-Za-z]+([/][A-Z][A-Za-z0-9_+-]*){1,2})$/;
export const TIME_ZONE_RULE = "a name from `timedatectl list-timezones`, such as Europe/Berlin, or UTC";

/** Intl lists one name for each zone. It accepts the others in any case, but the API server and the nodes do not. */
const OTHER_NAME = /^(UTC|Etc\/(UTC|GMT([+-]\d+)?)|(US|[A-Z][a-z]{3,})(\/[A-Z][a-z]+(_[A-Z][a-z]+)*)+)$/;

export const ConfigTimeZone: ReturnType<typeof checkedString> = checkedString((name) => {
  const listed = Intl.supportedValuesOf("timeZone");
  const same = listed.find((one) => one.toLowerCase() === name.toLowerCase());
  if (same === undefined ? OTHER_NAME.test(name) && isKnown(name) : same === name) return undefined;
  const meant = listed.find((one) => one.endsWith(`/${name}`)) ?? nearest(name.slice(0, 64), listed);
  return `is not a known time zone; ${meant === undefined ? `write ${TIME_ZONE_RULE}` : `did you mean ${meant}?`}`;
});

function isKnown(timeZone: string): boolean {
  try {
    new Intl.DateTimeFormat("en", { timeZone });
    return true;
  } catch {
    return false;
  }
}
