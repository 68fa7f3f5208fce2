/** The files below /opt/cluster-os through which users find environments: modulefiles, kernels and the inputs of `run`. */
import {
  ENVIRONMENT_RUN_PATH,
  environmentPrefix,
  ENVIRONMENTS_ROOT,
  type DesiredEnvironment,
  type EnvironmentManifest,
} from "@cluster-os/api";
import { PYTHON_VERSION_VARIABLE } from "./variables.ts";

type Variables = EnvironmentManifest["variables"];

/** The path is relative to /opt/cluster-os. */
export type CatalogEntry = { readonly path: string } & (
  { readonly text: string } | { readonly link: string }
);

/** The directories that hold nothing but catalog entries. */
export const CATALOG_DIRECTORIES = ["variables", "modules", "defaults", "jupyter/kernels"] as const;

/** Scripts from other clusters load one of these before `conda activate`. */
const CONDA_MODULES = [
  "anaconda",
  "anaconda3",
  "conda",
  "miniconda",
  "miniconda3",
  "miniforge",
  "miniforge3",
];

/** The entries in the order in which to write them. `mounted` has the variables of each mounted version, by ID. */
export function renderCatalog(
  environments: readonly DesiredEnvironment[],
  mounted: ReadonlyMap<string, Variables>,
): readonly CatalogEntry[] {
  return [
    ...[...mounted].map(([id, variables]) => variablesEntry(id, variables)),
    ...environments.flatMap((environment) => environmentEntries(environment, mounted)),
    ...condaModules(environments),
  ];
}

/** What `run` needs in the volume of one version. */
export function renderVolume(id: string, variables: Variables): readonly CatalogEntry[] {
  return [variablesEntry(id, variables), { path: "current", link: `envs/${id}` }];
}

function environmentEntries(
  { name, versions, default: current, kernel }: DesiredEnvironment,
  mounted: ReadonlyMap<string, Variables>,
): readonly CatalogEntry[] {
  // A version that is not mounted has a modulefile too, because Lmod would otherwise load another one.
  const modules = versions.map((id) => ({
    path: `modules/${name}/${id}.lua`,
    text: modulefile(name, id, mounted.get(id), current !== undefined),
  }));
  if (current === undefined) return modules;
  return [
    ...modules,
    { path: `modules/${name}/default`, link: `${current}.lua` },
    { path: `defaults/${name}`, link: `../envs/${current}` },
    ...(kernel ? [{ path: `jupyter/kernels/${name}/kernel.json`, text: kernelSpec(name) }] : []),
  ];
}

function variablesEntry(id: string, variables: Variables): CatalogEntry {
  const lines = Object.entries(variables).map(([name, value]) => `export ${name}=${shellString(value)}\n`);
  return { path: `variables/${id}.sh`, text: lines.join("") };
}

function modulefile(name: string, id: string, variables: Variables | undefined, hasDefault: boolean): string {
  const reject = (condition: string, why: string): string =>
    `if mode() == "load" and ${condition} then LmodError(${luaString(`${name}/${id} ${why}. Check its state with: cluster-os env list`)}) end`;
  return [
    `local prefix = ${luaString(environmentPrefix(id))}`,
    `whatis(${luaString(`Software environment ${name}`)})`,
    ...(hasDefault ? [] : [reject("myModuleUsrName() ~= myModuleFullName()", "is not ready on all nodes")]),
    reject(variables ? 'not isDir(prefix .. "/conda-meta")' : "true", "is not on this node"),
    'family("software_environment")',
    'prepend_path("PATH", prefix .. "/bin")',
    'pushenv("CONDA_PREFIX", prefix)',
    `pushenv("CONDA_DEFAULT_ENV", ${luaString(name)})`,
    ...Object.entries(variables ?? {}).map(
      ([variable, value]) => `pushenv(${luaString(variable)}, ${luaString(value)})`,
    ),
    ...userPackages(name, variables ?? {}),
    `if isDir(prefix .. "/etc/conda/activate.d") then source_sh("bash", "${ENVIRONMENTS_ROOT}/activate.sh " .. prefix) end`,
    "",
  ].join("\n");
}

/** pip installs into PYTHONUSERBASE, because the environment is read-only. `run` sets the same variables. */
function userPackages(name: string, variables: Variables): readonly string[] {
  const python = variables[PYTHON_VERSION_VARIABLE];
  if (python === undefined) return [];
  const inHome = luaString(`/.local/share/cluster-os/python/${name}/${python}`);
  const chosen = variables["PYTHONUSERBASE"];
  return [
    ...(chosen === undefined
      ? [`local base = (os.getenv("HOME") or "/nonexistent") .. ${inHome}`, 'pushenv("PYTHONUSERBASE", base)']
      : [`local base = ${luaString(chosen)}`]),
    'prepend_path("PATH", base .. "/bin")',
    `prepend_path("PATH", "${ENVIRONMENTS_ROOT}/pip/bin")`,
    `append_path("PYTHONPATH", "${ENVIRONMENTS_ROOT}/pip")`,
  ];
}

function kernelSpec(name: string): string {
  const python = ["python", "-Xfrozen_modules=off", "-m", "ipykernel_launcher", "-f", "{connection_file}"];
  const spec = {
    argv: [ENVIRONMENT_RUN_PATH, name, ...python],
    display_name: name,
    language: "python",
    metadata: { debugger: true },
  };
  return `${JSON.stringify(spec, undefined, 2)}\n`;
}

function condaModules(environments: readonly DesiredEnvironment[]): readonly CatalogEntry[] {
  const names = CONDA_MODULES.filter(
    (name) => !environments.some((environment) => environment.name === name),
  );
  const text = 'whatis("Does nothing: conda activate NAME works without a module")\n';
  return [
    {
      path: "modules/.modulerc.lua",
      text: names.map((name) => `hide_modulefile("${ENVIRONMENTS_ROOT}/modules/${name}.lua")\n`).join(""),
    },
    ...names.map((name) => ({ path: `modules/${name}.lua`, text })),
  ];
}

function luaString(text: string): string {
  const escape = (character: string): string => `\\${String(character.charCodeAt(0)).padStart(3, "0")}`;
  return `"${text.replaceAll(/["\\\n\r\0]/g, escape)}"`;
}

function shellString(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}
