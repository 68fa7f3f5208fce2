/** The parts of job_submit.lua. slurmctld runs it with Lua 5.1 or later. Each part wraps the hooks of the parts before it. */

export const EMPTY_HOOKS = `-- Rendered by slurm-operator; a change here is lost.
function slurm_job_submit() return slurm.SUCCESS end
function slurm_job_modify() return slurm.SUCCESS end
`;

/** Sets a job's site factor, which is added to its priority. Later submissions read the kind of the job from it. */
export const PRIORITY_HOOKS = `
local submit, modify = slurm_job_submit, slurm_job_modify
local RECURRING, ONLY_JOB, INTERACTIVE = 1, <%= 2 * weight %>, <%= 4 * weight %>
local MAX_INTERACTIVE = 3
local COMPLETE = 3
local snapshot, interactive, batch = nil, {}, {}

local function count(uid, factor)
  if factor == INTERACTIVE then
    interactive[uid] = (interactive[uid] or 0) + 1
  elseif factor ~= RECURRING then
    batch[uid] = true
  end
end

-- slurmctld replaces slurm.jobs at most once a second. In between, it lacks new jobs and can point to freed ones.
local function refresh()
  if snapshot == slurm.jobs then return end
  snapshot, interactive, batch = slurm.jobs, {}, {}
  for _, job in pairs(snapshot) do
    if job.job_state % 256 < COMPLETE then count(job.user_id, job.site_factor) end
  end
end

local function is_interactive(job)
  local comment = job.comment or ""
  return not job.script or comment:find("^jupyterhub%-") or
    (comment:find("^notebook ") and (job.name or ""):find("^pod%-loan@"))
end

local function factor_of(job)
  if job.cron_job then return RECURRING end
  if job.array_inx or (job.nice ~= slurm.NO_VAL and job.nice > slurm.NICE_OFFSET) then return 0 end
  if is_interactive(job) then return (interactive[job.user_id] or 0) < MAX_INTERACTIVE and INTERACTIVE or 0 end
  return batch[job.user_id] and 0 or ONLY_JOB
end

function slurm_job_submit(job, ...)
  refresh()
  local result = submit(job, ...)
  if result ~= slurm.SUCCESS then return result end
  job.site_factor = factor_of(job)
  count(job.user_id, job.site_factor)
  return result
end

function slurm_job_modify(...)
  refresh()
  return modify(...)
end
`;

/** Makes each job of a limited user request that user's licenses. */
export const LIMIT_HOOKS = `
local submit, modify = slurm_job_submit, slurm_job_modify
local LIMITS = {
<% for (const { name, cpus = "nil", gpus = "nil", jobs = "nil" } of limits) { -%>
  ["<%= name %>"] = { cpus = <%= cpus %>, gpus = <%= gpus %>, jobs = <%= jobs %> },
<% } -%>
}
local LARGEST = { cpus = <%= largest.cpus %>, gpus = <%= largest.gpus %>, sockets = <%= largest.sockets %> }
-- Limits and sizes count a GPU as this many shards.
local SHARDS = <%= shards %>
local PREFIX, RECOUNT = "<%= prefix %>", "<%= recount %>"
local KINDS = { "cpus", "gpus", "jobs" }
local SIZE_FIELDS = {
  "cpus_per_task", "cpus_per_tres", "licenses", "max_nodes", "min_cpus", "min_nodes", "ntasks_per_node", "num_tasks",
  "partition", "pn_min_cpus", "req_nodes", "shared", "tres_per_job", "tres_per_node", "tres_per_socket", "tres_per_task",
}

local function if_set(value)
  if value ~= slurm.NO_VAL and value ~= slurm.NO_VAL16 then return value end
end

local function positive(value)
  if if_set(value) and value > 0 then return value end
end

local function reject(...)
  slurm.log_user(...)
  return slurm.ESLURM_ACCOUNTING_POLICY
end

-- Reads lists such as gres/gpu, gres/gpu:rtx_3090:2 and cpu=4,gres/gpu=2.
local function count_in(list, name)
  local total = 0
  for item in (list or ""):gmatch("[^,]+") do
    if ("/" .. item .. ":"):find("[/:]" .. name .. "[:=]") then total = total + tonumber(item:match("[:=](%d+)$") or 1) end
  end
  return total
end

local function count_per_node(job, name)
  return count_in(job.tres_per_node, name) + count_in(job.tres_per_socket, name) * LARGEST.sockets
end

local function count_of(job, name, nodes, tasks)
  return math.max(count_in(job.tres_per_job, name), count_per_node(job, name) * nodes, count_in(job.tres_per_task, name) * tasks)
end

local function is_exclusive(job, partitions)
  for name, partition in pairs(partitions) do
    local is_used = partition.flag_default == 1
    if job.partition then is_used = ("," .. job.partition .. ","):find("," .. name .. ",", 1, true) end
    if is_used and partition.max_share == 0 then return true end
  end
  return job.shared == slurm.JOB_SHARED_NONE
end

local function size_of_request(job, partitions)
  local nodes = positive(job.max_nodes) or positive(job.min_nodes) or 1
  local tasks = positive(job.num_tasks) or nodes * (positive(job.ntasks_per_node) or 1)
  local per_task = positive(job.cpus_per_task) or 1
  local cpus = math.max(positive(job.min_cpus) or 1, tasks * per_task, nodes * (positive(job.pn_min_cpus) or 1))
  local exclusive, node_gpus = is_exclusive(job, partitions), count_per_node(job, "gpu")
  -- The size depends on the number of nodes, so the scheduler must not choose more.
  if (exclusive or node_gpus + count_per_node(job, "shard") > 0) and not positive(job.max_nodes) then
    local per_node = positive(job.ntasks_per_node) or math.max(1, math.floor(LARGEST.cpus / per_task))
    nodes = math.max(nodes, math.ceil(tasks / per_node), math.ceil(count_in(job.tres_per_job, "gpu") / math.max(1, node_gpus)))
    job.min_nodes, job.max_nodes = positive(job.min_nodes) or 1, nodes
  end
  if exclusive then return { cpus = nodes * LARGEST.cpus, gpus = nodes * LARGEST.gpus * SHARDS, jobs = 1 } end
  local gpus, shards = count_of(job, "gpu", nodes, tasks), count_of(job, "shard", nodes, tasks)
  if gpus == 0 and positive(job.ntasks_per_tres) then gpus = math.ceil(tasks / job.ntasks_per_tres) end
  local per_gpu = math.max(count_in(job.cpus_per_tres, "gpu"), (positive(job.ntasks_per_tres) or 0) * per_task)
  return { cpus = math.max(cpus, gpus * per_gpu), gpus = gpus * SHARDS + shards, jobs = 1 }
end

local function size_of_record(job)
  local tasks = math.ceil(job.min_cpus / tonumber((job.tres_per_task or ""):match("cpu[:=](%d+)") or 1))
  local nodes = math.max(1, job.min_nodes, job.total_nodes)
  local gpus = count_of(job, "gpu", nodes, tasks) * SHARDS + count_of(job, "shard", nodes, tasks)
  return { cpus = job.min_cpus, gpus = gpus, jobs = 1 }
end

local function licenses_of(job, size, user)
  local licenses, limits = {}, LIMITS[user] or {}
  for license in (job.licenses or ""):gmatch("[^,;]+") do
    if not license:find(PREFIX, 1, true) then table.insert(licenses, license) end
  end
  for _, kind in ipairs(KINDS) do
    local amount = math.min(size[kind], limits[kind] or 0)
    if amount > 0 then table.insert(licenses, string.format("%s%s.%s:%d", PREFIX, user, kind, amount)) end
  end
  return table.concat(licenses, ",")
end

local function reject_reserved(job)
  if not ((job.licenses or "") .. "," .. (job.tres_per_task or "")):find(PREFIX, 1, true) then return nil end
  return reject("licenses that start with %s are reserved for users' limits: remove them from the request", PREFIX)
end

function slurm_job_submit(job, partitions, uid)
  local rejection, limits = reject_reserved(job), LIMITS[job.user_name]
  if rejection then return rejection end
  if limits then
    local size = size_of_request(job, partitions)
    for _, kind in ipairs(KINDS) do
      if size[kind] > (limits[kind] or math.huge) then
        local unit = kind == "gpus" and SHARDS or 1
        return reject("the job counts as %s=%.9g, but your limit is %.0f: request less, or ask an administrator to change " ..
          "spec.userLimits of the SlurmCluster", kind, size[kind] / unit, limits[kind] / unit)
      end
    end
    job.licenses = licenses_of(job, size, job.user_name)
  end
  return submit(job, partitions, uid)
end

-- A job's record has no user name. The change has the owner's, unless its sender named another user.
function slurm_job_modify(change, job, partitions, uid)
  if uid == 0 then
    if change.licenses == RECOUNT then change.licenses = licenses_of(job, size_of_record(job), change.user_name) end
    return modify(change, job, partitions, uid)
  end
  local is_limited = LIMITS[change.user_name] or change.user_id ~= job.user_id
  for _, field in ipairs(is_limited and SIZE_FIELDS or {}) do
    if if_set(change[field]) then
      return reject("the job counts against your limits, so its size, partition and licenses are fixed: cancel it and submit it again")
    end
  end
  return reject_reserved(change) or modify(change, job, partitions, uid)
end
`;

/** Reads the file at each request, so that a lock needs no reconfiguration. Root can still change a locked user's jobs. */
export const LOCK_HOOKS = `
local submit, modify = slurm_job_submit, slurm_job_modify

local function reject_locked(uid)
  local marker = io.open("<%= marker %>")
  if not marker then return nil end
  marker:close()
  local file = io.open("<%= path %>")
  if not file then return nil end
  local text = file:read("*a") or ""
  file:close()
  for locked in text:gmatch("%d+") do
    if tonumber(locked) == uid then
      slurm.log_user("your account is disabled, so it cannot submit or change jobs: ask an administrator")
      return slurm.ESLURM_ACCESS_DENIED
    end
  end
end

function slurm_job_submit(job, partitions, uid)
  return reject_locked(job.user_id) or submit(job, partitions, uid)
end

function slurm_job_modify(change, job, partitions, uid)
  return reject_locked(uid) or modify(change, job, partitions, uid)
end
`;

export const TMP_HOOKS = `
local submit = slurm_job_submit

function slurm_job_submit(job, ...)
  local file = job.pn_min_tmp_disk ~= slurm.NO_VAL and io.open("<%= path %>")
  if file then
    if (file:read("*a") or ""):find("<%= marker %>", 1, true) then job.pn_min_tmp_disk = 0 end
    file:close()
  end
  return submit(job, ...)
end
`;

/** A job's shards on one node are all of one GPU. SLURM records them without a type, so no step could start with one. */
export const SHARD_HOOKS = `
local submit = slurm_job_submit

function slurm_job_submit(job, ...)
  for item in ((job.tres_per_node or "") .. "," .. (job.tres_per_task or "")):gmatch("shard[:=][^,]*") do
    if item:find("^shard:%a") then
      slurm.log_user("shards have no type: request --gres=shard:COUNT, and choose the GPU with --nodelist or --partition")
      return slurm.ESLURM_INVALID_GRES
    elseif tonumber(item:match("[:=](%d+)$") or 1) > <%= shardsPerGpu %> then
      slurm.log_user("a GPU has only <%= shardsPerGpu %> shards: request fewer, or whole GPUs with --gres=gpu:COUNT")
      return slurm.ESLURM_INVALID_GRES
    end
  end
  return submit(job, ...)
end
`;
