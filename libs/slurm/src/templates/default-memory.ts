/** A part of job_submit.lua. It changes only a job that fits into the idle cluster, but not beside the loans. */
export const DEFAULT_MEMORY_HOOKS = `
local submit, modify = slurm_job_submit, slurm_job_modify
local DEFAULT_MIB = <%= defaultMib %>
local PENDING, RUNNING, COMPLETE = 0, 1, 3
local NOTHING = { cpus = 0, mib = 0 }
-- By node: the CPUs and memory of all loans, and the memory of those that have started.
local snapshot, expected, started = nil, {}, {}

local function count(job, state)
  local node = state < COMPLETE and (job.name or ""):match("^pod%-loan@(.+)")
  if not node or (state == PENDING and job.priority == 0) then return end
  local function add(loans, cpus)
    local sum = loans[node] or NOTHING
    loans[node] = { cpus = sum.cpus + cpus, mib = sum.mib + (job.min_mem_per_node or 0) }
  end
  add(expected, state == RUNNING and job.total_cpus or 0)
  if state ~= PENDING then add(started, 0) end
end

-- slurm.jobs is valid only in the request for which slurmctld has replaced it.
local function refresh()
  if snapshot == slurm.jobs then return end
  snapshot, expected, started = slurm.jobs, {}, {}
  for _, job in pairs(snapshot) do count(job, job.job_state % 256) end
end

local function positive(value)
  if value and value > 0 and value ~= slurm.NO_VAL and value ~= slurm.NO_VAL16 then return value end
end

local function has_any(list, wanted)
  for word in (wanted or ""):gmatch("[%w_.-]+") do
    if ("," .. list .. ","):find("," .. word .. ",", 1, true) then return true end
  end
end

-- The nodes that the job may get. In doubt, a node is included.
local function nodes_for(job, partition, min_nodes)
  local file = io.open("<%= path %>")
  local text = file and file:read("*a") or ""
  if file then file:close() end
  local tres = (job.tres_per_node or "") .. (job.tres_per_job or "") .. (job.tres_per_task or "")
  local feature = "partition_" .. partition
  local is_subset = has_any(text:gsub("|", ","), feature)
  local nodes, named = {}, {}
  for name, state, cpus, threads, mib, features, gres in text:gmatch("(%S-)|(%a+)|(%d+)|(%d+)|(%d+)|(%S-)|(%S*)") do
    local is_allowed = not has_any(name, job.exc_nodes) and (not job.features or has_any(features, job.features))
    if is_allowed and (not is_subset or has_any(features, feature)) and (gres:find("gpu:") or not tres:find("gpu")) then
      local node = { name = name, is_up = state == "up", cpus = tonumber(cpus), threads = tonumber(threads), mib = tonumber(mib) }
      table.insert(nodes, node)
      if has_any(name, job.req_nodes) then table.insert(named, node) end
    end
  end
  if #named >= min_nodes then return named, #named end
  return nodes, min_nodes
end

-- Returns the most memory per CPU with which the job can start beside the loans, down to an eighth of the default.
local function memory_for(job, partitions)
  local partition = job.partition
  for name, one in pairs(partitions) do partition = partition or (one.flag_default == 1 and name) end
  local nodes, min_nodes = nodes_for(job, partition or "", positive(job.min_nodes) or 1)
  local per_task, per_node = positive(job.cpus_per_task) or 1, positive(job.ntasks_per_node)
  local tasks = positive(job.num_tasks) or min_nodes * (per_node or 1)
  local least = math.max(positive(job.pn_min_cpus) or 1, per_task * math.min(tasks, per_node or 1))
  local is_exclusive = job.shared == slurm.JOB_SHARED_NONE or (partitions[partition] or {}).max_share == 0
  local is_large = is_exclusive
  for _, node in ipairs(nodes) do is_large = is_large or 2 * math.max(least, tasks * per_task / min_nodes) > node.cpus end

  local function fits(loans, mib)
    local room, total = {}, 0
    for _, node in ipairs(nodes) do
      local lent = loans[node.name] or NOTHING
      local cpus = math.min(node.cpus - lent.cpus, math.floor((node.mib - lent.mib) / mib / node.threads) * node.threads)
      if cpus >= math.max(least, is_exclusive and node.cpus or 0) and (node.is_up or loans ~= expected) then
        table.insert(room, math.min(math.floor(cpus / per_task), per_node or cpus))
      end
    end
    table.sort(room, function(one, other) return one > other end)
    for index = 1, math.min(#room, positive(job.max_nodes) or #room) do total = total + room[index] end
    return #room >= min_nodes and total >= tasks
  end

  if not is_large or not fits({}, DEFAULT_MIB) then return nil end
  -- If the job must wait for a node, or for a loan's CPUs, it still has to fit afterwards.
  for _, loans in ipairs({ expected, started }) do
    for part = 32, 4, -1 do
      local mib = math.ceil(DEFAULT_MIB * part / 32)
      if fits(loans, mib) then return mib end
    end
  end
end

function slurm_job_submit(job, partitions, uid)
  refresh()
  local result = submit(job, partitions, uid)
  if result ~= slurm.SUCCESS then return result end
  count(job, PENDING)
  if job.min_mem_per_cpu or job.min_mem_per_node or job.mem_per_tres or not next(expected) then return result end
  local mib = memory_for(job, partitions)
  if mib and mib < DEFAULT_MIB then
    job.min_mem_per_cpu = mib
    slurm.log_user("pods use part of the nodes' memory, so this job gets %d MiB per CPU instead of %d. To wait for more, set --mem-per-cpu.", mib, DEFAULT_MIB)
  end
  return result
end

function slurm_job_modify(...)
  refresh()
  return modify(...)
end
`;
