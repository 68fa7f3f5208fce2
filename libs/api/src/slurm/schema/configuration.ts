import { z } from "zod";
import { matching, withRules } from "../../resources/rules.ts";

/**
 * The slurm.conf parameters that Cluster-OS writes, in lower case because SLURM ignores case. The cluster
 * breaks if one is missing or duplicated, so users may not set them.
 */
export const RESERVED_PARAMETERS: readonly string[] = [
  ..."accountingstoragehost accountingstorageport accountingstoragetype authaltparameters authalttypes authinfo".split(
    " ",
  ),
  ..."authtype backupaddr backupcontroller clustername controladdr controlmachine credtype downnodes".split(
    " ",
  ),
  ..."frontendname grestypes include jobcomploc jobcomptype launchparameters maxnodecount nodename nodeset".split(
    " ",
  ),
  ..."partitionname plugindir plugstackconfig resvprolog slurmctldaddr slurmctldhost slurmctldlogfile".split(
    " ",
  ),
  ..."slurmctldparameters slurmctldpidfile slurmctldport slurmctldprimaryoffprog slurmctldprimaryonprog".split(
    " ",
  ),
  ..."slurmdlogfile slurmdparameters slurmdpidfile slurmdport slurmdspooldir slurmduser slurmuser statesavelocation".split(
    " ",
  ),
  ..."switchname topologyplugin treewidth".split(" "),
];

const ParameterName = withRules(z.string().min(1).max(64), [
  matching(
    /^[A-Za-z][A-Za-z0-9]{0,63}$/,
    "a parameter name must contain only letters and digits, for example SchedulerParameters",
  ),
  {
    cel: `!(self.lowerAscii() in ${JSON.stringify(RESERVED_PARAMETERS)})`,
    holds: (name) => !RESERVED_PARAMETERS.includes(name.toLowerCase()),
    message: "Cluster-OS writes this parameter itself, and it cannot be overridden",
  },
]);

/**
 * Excludes white space, quotes, backslashes and #, so that a value cannot inject another parameter or line.
 */
export const PARAMETER_VALUE = /^[A-Za-z0-9_.,:;/+%@=()\[\]*-]+$/;

const ParameterValue = withRules(z.string().min(1).max(1024), [
  matching(
    PARAMETER_VALUE,
    "a value must be one word of letters, digits and _.,:;/+%@=()[]*- without spaces, quotes, # or line breaks",
  ),
]);

/** slurm.conf parameters that the rest of the spec does not cover. */
export const ExtraConfiguration = withRules(
  z
    .array(
      z.object({
        name: ParameterName.describe("Parameter of slurm.conf, for example SchedulerParameters."),
        value: ParameterValue.describe(
          "Value of the parameter, for example bf_interval=10,sched_min_interval=0.",
        ),
      }),
    )
    .max(64)
    .default([])
    .meta({ "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"] }),
  [
    {
      cel: "self.all(one, self.exists_one(other, other.name.lowerAscii() == one.name.lowerAscii()))",
      holds: (all) => new Set(all.map(({ name }) => name.toLowerCase())).size === all.length,
      message: "each parameter may appear only once; names are case-insensitive",
    },
  ],
);
