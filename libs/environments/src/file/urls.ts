/** Why a URL cannot be used. The message never quotes it. */
export function urlProblem(text: string): string | undefined {
  const url = URL.parse(text);
  if (text.includes("$")) return "variables in a URL are not expanded; write the full URL";
  if (url === null || !/^https?:\/\/\S+$/.test(text))
    return "this is not an HTTP URL; put the files on a web server and write its URL, starting with https:// or http://";
  const hasToken = url.pathname.startsWith("/t/") || /token|key|sig|password/i.test(url.search);
  if (url.username !== "" || url.password !== "" || hasToken)
    return "this URL contains credentials, which every user could read in the lock; use a URL or a mirror that needs none";
  return undefined;
}
