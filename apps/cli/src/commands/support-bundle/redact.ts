/** No key file or Secret is collected, but settings, logs and the output of `status` can contain secrets. */
const MARK = "[redacted]";
const SECRET_NAME =
  "(?:pass(?:word|wd|phrase)?(?:hash)?|secret|token|psk|(?:join|private|api|access|certificate)[_ -]?key|setup[_ -]?code)";
const SECRET_FIELD = new RegExp(`${SECRET_NAME}$`, "i");
/** Copies of the whole object, and Helm values, which can hold anything. */
const OMITTED_FIELDS = ["managedFields", "kubectl.kubernetes.io/last-applied-configuration", "values"];
/** The files and scripts of `spec.hosts`. */
const HOST_TEXTS = ["content", "script"];

/** The first group of each pattern is kept. */
const PATTERNS: readonly RegExp[] = [
  /()-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----[^]*?(?:-----END [A-Z ]{1,40}-----|$)/g,
  // In URLs: credentials, a conda channel's token, and the query.
  /(:\/\/)[^\s/"]{1,2048}(?=@)/g,
  /(\/t\/)[\w-]{8,}/g,
  /([?&](?:code|key|sig|signature)=)[^\s&"]+/gi,
  /(\bBearer |Authorization: \w{1,20} )[\w.+/=-]{8,}/g,
  new RegExp(
    `(${SECRET_NAME}\\\\?"? ?[=:] ?|--[a-z-]{0,30}${SECRET_NAME} )(?:"(?:[^"\\\\\\n]|\\\\.)*"|'[^'\\n]*'|\\S+)`,
    "gi",
  ),
  // JSON web tokens, password hashes and kubeadm's tokens.
  /()(?<![\w-])eyJ[\w-]+\.[\w-]+\.[\w-]+/g,
  /()\$(?:2[aby]|[56y])\$[\w./$]{20,}/g,
  /()\b[a-z0-9]{6}\.[a-z0-9]{16}\b/g,
  // JupyterHub's setup code, and the token of a password link.
  /()\b[0-9A-Z]{4}(?:-[0-9A-Z]{4}){3}\b/g,
  /(\/set-password#)[\w-]+/g,
  // Keys of 32 bytes in base64, and Ceph's keys.
  /()(?<![A-Za-z0-9+/])(?:[A-Za-z0-9+/]{43}=|AQ[A-Za-z0-9+/]{36}==)/g,
];

/** Removes the `known` secrets, and whatever has the form of one. */
export function redactText(text: string, known: readonly string[] = []): string {
  const cleaned = known.reduce((rest, secret) => rest.replaceAll(secret, MARK), text);
  return PATTERNS.reduce((rest, pattern) => rest.replaceAll(pattern, `$1${MARK}`), cleaned);
}

/** The same for JSON, which stays valid. Other text is treated as a log. */
export function redactJson(text: string, known: readonly string[] = []): string {
  const redact = (field: string, value: unknown): unknown => {
    if (OMITTED_FIELDS.includes(field)) return undefined;
    if (typeof value !== "string") return value;
    return SECRET_FIELD.test(field) || HOST_TEXTS.includes(field) ? MARK : redactText(value, known);
  };
  try {
    return `${JSON.stringify(JSON.parse(text), redact, 2)}\n`;
  } catch {
    return redactText(text, known);
  }
}
