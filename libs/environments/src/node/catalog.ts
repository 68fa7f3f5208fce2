/** The files below /opt/cluster-os through which users find environments: modulefiles, kernels and the inputs of `run`. */
import {
  DEFAULT_ARCHITECTURE,
  ENVIRONMENT_RUN_PATH,
  environmentPrefix,
  ENVIRONMENTS_ROOT,
  MACHINE_NAMES,
  type DesiredEnvironment,
  type EnvironmentManifest,
} from "@cluster-os/api";
import { imageArchitecture } from "./architecture.ts";
import { PYTHON_VERSION_VARIABLE } from "./variables.ts";

type Variables = EnvironmentManifest["variables"];

/** The path is relative to /opt/cluster-os. */
export type CatalogEntry = { readonly path: string } & (
  { readonly text: string } | { readonly link: string }
);

/** The directories that hold nothing but catalog entries. */
export const CATALOG_DIRECTORIES = [
  "variables",
  "modules",
  "defaults",
  "unavailable",
  "jupyter/kernels",
] as const;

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

/**
 * The entries in the order in which to write them. `mounted` has the variables of each mounted version, by ID. `foreign` has the
 * environments of other architectures.
 */
export function renderCatalog(
  environments: readonly DesiredEnvironment[],
  mounted: ReadonlyMap<string, Variables>,
  foreign: readonly DesiredEnvironment[] = [],
): readonly CatalogEntry[] {
  return [
    ...[...mounted].map(([id, variables]) => variablesEntry(id, variables)),
    ...environments.flatMap((environment) => environmentEntries(environment, mounted)),
    ...foreign.flatMap((one) =>
      unavailableEntries(
        one,
        environments.find(({ name }) => name === one.name),
      ),
    ),
    ...condaModules([...environments, ...foreign]),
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

/** Explains to users what only another architecture has. */
function unavailableEntries(
  { name, versions, kernel }: DesiredEnvironment,
  local: DesiredEnvironment | undefined,
): readonly CatalogEntry[] {
  const where = `not available on ${MACHINE_NAMES[imageArchitecture()]} nodes`;
  const explain = (what: string): string =>
    `The environment ${what} is ${where}. For the reason, run: cluster-os env show ${name}`;
  const modules = versions
    .filter((id) => local?.versions.includes(id) !== true)
    .map((id) => ({
      path: `modules/${name}/${id}.lua`,
      text: `if mode() == "load" then LmodError(${luaString(explain(`${name}/${id}`))}) end\n`,
    }));
  if (local?.default !== undefined) return modules;
  return [
    ...modules,
    { path: `unavailable/${name}`, text: `${explain(name)}\n` },
    ...(kernel
      ? [{ path: `jupyter/kernels/${name}/kernel.json`, text: kernelSpec(name, `${name} (${where})`) }]
      : []),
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
  const architecture = imageArchitecture();
  const suffix = architecture === DEFAULT_ARCHITECTURE ? "" : `-${MACHINE_NAMES[architecture]}`;
  const inHome = luaString(`/.local/share/cluster-os/python/${name}/${python}${suffix}`);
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

function kernelSpec(name: string, title = name): string {
  const python = ["python", "-Xfrozen_modules=off", "-m", "ipykernel_launcher", "-f", "{connection_file}"];
  const spec = {
    argv: [ENVIRONMENT_RUN_PATH, name, ...python],
    display_name: title,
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
