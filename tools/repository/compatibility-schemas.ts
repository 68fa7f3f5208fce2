import { parse } from "yaml";
import type { Checkout } from "./compatibility-checkout.ts";

export interface JsonSchema {
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly additionalProperties?: JsonSchema | boolean;
  readonly items?: JsonSchema;
  readonly anyOf?: readonly JsonSchema[];
  readonly oneOf?: readonly JsonSchema[];
  readonly allOf?: readonly JsonSchema[];
  readonly enum?: readonly unknown[];
  readonly const?: unknown;
}

interface ZodSchema {
  toJSONSchema(options: { io: "input"; unrepresentable: "any" }): JsonSchema;
}

interface Endpoint {
  readonly method: string;
  readonly path: string;
  readonly request?: ZodSchema;
  readonly answer: ZodSchema;
}

interface Crd {
  readonly spec: {
    readonly group: string;
    readonly names: {
      readonly kind: string;
      readonly plural: string;
      readonly shortNames?: readonly string[];
    };
    readonly versions: readonly {
      readonly name: string;
      readonly served: boolean;
      readonly schema: { readonly openAPIV3Schema: JsonSchema };
    }[];
  };
}

/** Every field below `path`, and every value of an enumeration. */
export function fieldsOf(schema: JsonSchema, path = ""): readonly string[] {
  const { properties = {}, additionalProperties, items, anyOf = [], oneOf = [], allOf = [] } = schema;
  const values = schema.enum ?? (schema.const === undefined ? [] : [schema.const]);
  return [
    ...values.map((value) => `${path} = ${JSON.stringify(value)}`),
    ...Object.entries(properties).flatMap(([name, field]) => [
      `${path}.${name}`,
      ...fieldsOf(field, `${path}.${name}`),
    ]),
    ...(typeof additionalProperties === "object" ? fieldsOf(additionalProperties, `${path}.*`) : []),
    ...(items ? fieldsOf(items, `${path}[]`) : []),
    ...[...anyOf, ...oneOf, ...allOf].flatMap((variant) => fieldsOf(variant, path)),
  ];
}

function zodFields(prefix: string, schema: ZodSchema | undefined): readonly string[] {
  const json = schema?.toJSONSchema({ io: "input", unrepresentable: "any" }) ?? {};
  return fieldsOf(json).map((field) => `${prefix} ${field}`);
}

export async function configFields(checkout: Checkout): Promise<readonly string[]> {
  return zodFields("cluster-os.yaml", await checkout.load("libs/{api,config}", "ClusterConfigFile"));
}

export function resourceFields(checkout: Checkout): readonly string[] {
  return checkout.glob("infra/crds/*.yaml").flatMap((file) => {
    const { group, names, versions } = (parse(checkout.read(file)) as Crd).spec;
    const { kind, plural, shortNames = [] } = names;
    return [
      ...[`${plural}.${group}`, ...shortNames].map((name) => `${kind} named ${name}`),
      ...versions
        .filter(({ served }) => served)
        .flatMap(({ name, schema }) =>
          fieldsOf(schema.openAPIV3Schema).map((field) => `${kind}/${name} ${field}`),
        ),
    ];
  });
}

/** Every other command with `-o json` prints a response of the local API, whose fields {@link routes} lists. */
export async function jsonOutput(checkout: Checkout): Promise<readonly string[]> {
  return [
    ...zodFields("doctor", await checkout.load("libs/api", "DoctorReport")),
    ...zodFields("audit", await checkout.load("libs/admission", "AuditEvent")),
  ];
}

/** The local API, the peer API, and the paths for probes and Prometheus. */
export async function routes(checkout: Checkout): Promise<readonly string[]> {
  const local = await checkout.load<Readonly<Record<string, Endpoint>>>("libs/api", "LOCAL_API");
  const peer = await checkout.load<Readonly<Record<string, ZodSchema>>>("libs/api", "PEER_API_REQUESTS");
  return [
    ...Object.values(local).flatMap(({ method, path, request, answer }) => [
      `${method} ${path}`,
      ...zodFields(`${method} ${path} request`, request),
      ...zodFields(`${method} ${path} answer`, answer),
    ]),
    ...Object.entries(peer).flatMap(([topic, request]) => [
      `peer ${topic}`,
      ...zodFields(`peer ${topic} request`, request),
    ]),
    ...["apps/bootstrap", "libs/kube"].flatMap((project) => monitoringPaths(checkout, project)),
  ];
}

/** These have no route table: their servers compare the request's URL with a literal. */
function monitoringPaths(checkout: Checkout, project: string): readonly string[] {
  return checkout
    .glob(`${project}/src/**/*.ts`)
    .flatMap((file) => [...checkout.read(file).matchAll(/"(\/(?:healthz|readyz|metrics))"/g)])
    .map(([, path]) => `${project} ${path}`);
}
