import type { SlurmClusterSpec, SlurmConfig } from "@cluster-os/api";
import { extendConfig } from "./extend.ts";
import { fill } from "./render.ts";

/** It runs in slurmctld and never rejects a job. sbatch, srun and salloc print its message. */
const JOB_SUBMIT = `-- Rendered by slurm-operator; a change here is lost.
local function warning(job)
<% if (hasRelay) { -%>
  if string.find(job.mail_user or "", "@", 1, true) then return nil end
  return "no mail will be sent, because the job has no address: add --mail-user=NAME@DOMAIN"
<% } else { -%>
  local advice = "the cluster has no mail relay: an administrator can set spec.mail of the SlurmCluster"
  local program = io.open("/usr/bin/mail")
  if not program then return "no mail will be sent, because " .. advice end
  program:close()
  return "no mail will be sent unless /usr/bin/mail on the controller delivers it, because " .. advice
<% } -%>
end

function slurm_job_submit(job)
  local kinds = job.mail_type or 0
  local message = kinds > 0 and kinds < slurm.NO_VAL16 and warning(job)
  if message then slurm.log_user("%s", message) end
  return slurm.SUCCESS
end

function slurm_job_modify()
  return slurm.SUCCESS
end
`;

/** Sends the jobs' mail through the relay, and warns at submission if there will be none. A site's own parameters take precedence. */
export function withMail(
  config: SlurmConfig,
  { mail, extraConfiguration }: Pick<SlurmClusterSpec, "mail" | "extraConfiguration">,
): SlurmConfig {
  const configured = new Set(extraConfiguration.map(({ name }) => name.toLowerCase()));
  if (configured.has("mailprog")) return config;
  const hasRelay = mail !== undefined;
  const sending = hasRelay
    ? extendConfig(config, ["MailProg=/usr/lib/cluster-os/libexec/slurm-mail"])
    : config;
  const reachesAll = hasRelay && (mail.domain !== undefined || configured.has("maildomain"));
  if (reachesAll || configured.has("jobsubmitplugins")) return sending;
  return extendConfig(sending, ["JobSubmitPlugins=lua"], {
    "job_submit.lua": fill(JOB_SUBMIT, { hasRelay }),
  });
}
