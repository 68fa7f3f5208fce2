import type { CgroupMode } from "./state.ts";

/** A mounted cgroup hierarchy and this process's position in it. */
export interface CgroupHierarchy {
  readonly version: 1 | 2;
  /** "memory", "cpu", "name=systemd"...; empty for version 2. */
  readonly controllers: readonly string[];
  readonly mountPoint: string;
  /** The directory of this process's cgroup. */
  readonly own: string;
}

/** A cgroup to create for a machine. */
export interface CgroupPlan {
  readonly path: string;
  readonly parent: string;
  /** A new cpuset (version 1) has no CPUs and no memory nodes until they are copied from its parent. */
  readonly copyCpuset: boolean;
  /** Controllers to be enabled for the children of `parent` and of `path` (version 2). */
  readonly enable: readonly string[];
  /** Whether a command run in the machine joins it. */
  readonly joined: boolean;
}

/** Parses the hierarchies in /proc/self/mountinfo, and this process's cgroup in each from /proc/self/cgroup. */
export function parseHierarchies(selfCgroup: string, mountinfo: string): CgroupHierarchy[] {
  const memberships = selfCgroup
    .trim()
    .split("\n")
    .map((line) => {
      const [, controllers = "", path = "/"] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
      return { controllers: controllers === "" ? [] : controllers.split(","), path };
    });
  return mountinfo
    .trim()
    .split("\n")
    .flatMap((line) => {
      const [left = "", right = ""] = line.split(" - ");
      const [, , , root = "/", mountPoint = ""] = left.split(" ");
      const [type, , options = ""] = right.split(" ");
      if (type !== "cgroup" && type !== "cgroup2") return [];
      const membership = memberships.find(({ controllers }) =>
        type === "cgroup2"
          ? controllers.length === 0
          : controllers.length > 0 && controllers.every((one) => options.split(",").includes(one)),
      );
      if (membership === undefined) return [];
      const below =
        root !== "/" && membership.path.startsWith(root)
          ? membership.path.slice(root.length)
          : membership.path;
      return [
        {
          version: type === "cgroup2" ? (2 as const) : (1 as const),
          controllers: membership.controllers,
          mountPoint,
          own: `${mountPoint}${below.replace(/\/$/, "")}`,
        },
      ];
    });
}

/** The controllers that a machine needs to enforce container limits. */
const NEEDED = ["cpu", "cpuset", "memory", "pids"] as const;

/**
 * Chooses version 1 if the required controllers are mounted there, otherwise version 2. Returns undefined if neither has them
 * all. `unifiedControllers` is the root's cgroup.controllers.
 */
export function chooseCgroupMode(
  hierarchies: readonly CgroupHierarchy[],
  unifiedControllers: readonly string[],
): CgroupMode | undefined {
  const v1Controllers = hierarchies.filter((one) => one.version === 1).flatMap((one) => one.controllers);
  if (NEEDED.every((controller) => v1Controllers.includes(controller))) return "v1";
  return NEEDED.every((controller) => unifiedControllers.includes(controller)) ? "v2" : undefined;
}

/**
 * Plans one cgroup per hierarchy for the machine `name`. In version 1 they are below the caller's cgroup, so that the caller's
 * limits apply to its machines. Version 2 does not allow that (a cgroup with processes cannot enable controllers for its
 * children, cgroups(7)), so the machine's cgroup is below the root.
 */
export function planCgroups(
  hierarchies: readonly CgroupHierarchy[],
  name: string,
  mode: CgroupMode,
  unifiedControllers: readonly string[],
): CgroupPlan[] {
  return hierarchies.map(({ version, controllers, mountPoint, own }) => {
    const delegated = mode === "v2" && version === 2;
    const parent = delegated ? mountPoint : own;
    return {
      path: `${parent}/${name}`,
      parent,
      copyCpuset: version === 1 && controllers.includes("cpuset"),
      enable: delegated ? unifiedControllers : [],
      // systemd manages its own hierarchies and moves foreign processes out. Only the controllers' hierarchies have limits.
      joined: version === 1 && !controllers.includes("name=systemd"),
    };
  });
}
