/** The part of cli_filter.lua for a cluster with several architectures. It wraps the hook of the part before it. */
export const ARCHITECTURE_HOOK = String.raw`
local pre_submit = slurm_cli_pre_submit
local ARCHITECTURES = { <%= architectures %> }
-- The architectures of each partition's compute nodes.
local PARTITIONS = {
<% for (const { name, architectures } of partitions) { -%>
  ["<%= name %>"] = { <%= architectures %> },
<% } -%>
}
local DEFAULT_PARTITION = "<%= defaultPartition %>"

local function non_empty(text)
  if text ~= "" then return text end
end

local function output_of(command)
  return read(io.popen(command .. " </dev/null 2>/dev/null"))
end

local function named_in(expression)
  local names, seen = {}, {}
  for word in (expression or ""):gmatch("[%w_.-]+") do
    if ARCHITECTURES[word] and not seen[word] then names[#names + 1], seen[word] = word, true end
  end
  return names
end

-- The nodes that lack the feature, among the listed ones or among all, and whether any has it. SLURM itself reports an invalid list.
local function nodes_without(feature, list)
  local names, is_present = {}, false
  if not list:find("^[%w%[%],._-]*$") then return names end
  local selection = list == "" and "" or " '" .. list .. "'"
  local text = output_of("/usr/bin/scontrol --all --oneliner show node" .. selection)
  for name, features in text:gmatch("NodeName=(%S+)[^\n]- AvailableFeatures=(%S+)") do
    if ("," .. features .. ","):find("," .. feature .. ",", 1, true) then is_present = true else table.insert(names, name) end
  end
  return names, is_present
end

-- Whether the reservations have nodes, and none of this architecture. A reservation of licenses has Nodes=(null).
local function reserves_only_others(architecture, reservations)
  local lists = {}
  local text = output_of("/usr/bin/scontrol --oneliner show reservation")
  for name, nodes in text:gmatch("ReservationName=([^\n]-) StartTime=[^\n]- Nodes=(%S*)") do
    local is_named = ("," .. reservations .. ","):find("," .. name .. ",", 1, true)
    if is_named and nodes ~= "(null)" then lists[#lists + 1] = non_empty(nodes) end
  end
  if #lists == 0 then return false end
  local others, is_present = nodes_without(architecture, table.concat(lists, ","))
  return #others > 0 and not is_present
end

-- A list of nodes can also be the path of a file.
local function hosts_in(list)
  local file = list and list:find("/", 1, true) and io.open(list)
  if not file then return list end
  return (read(file):gsub("#[^\n]*", ""):gsub("%*%d+", ""):gsub("^%s+", ""):gsub("[%s,]+", ","):gsub(",$", ""))
end

local function requested_nodes(options)
  local file = non_empty(options.nodefile) or not non_empty(options.nodelist) and non_empty(os.getenv("SLURM_HOSTFILE"))
  if file and not file:find("^/") then file = "./" .. file end
  return non_empty(hosts_in(file or options.nodelist))
end

-- Returns another architecture of the partitions, if none of their compute nodes has this one.
local function alternative_to(architecture, partitions)
  local other
  for name in partitions:gmatch("[^,]+") do
    local present = PARTITIONS[name] or {}
    if present[architecture] then return nil end
    other = other or next(present)
  end
  return other
end

-- SLURM evaluates an expression from left to right and cannot nest parentheses, so a|b&c means (a|b)&c. With a count, as in
-- [a*1&b*2], it does not apply the expression to all nodes of the job.
local function restrict(options, name, architecture)
  local expression = non_empty(options[name])
  if not expression or not expression:find("*", 1, true) then
    options[name] = expression and expression .. "&" .. architecture or architecture
    return
  end
  local excluded = nodes_without(architecture, "")
  excluded[#excluded + 1] = non_empty(hosts_in(options.exclude))
  if #excluded > 0 then options.exclude = table.concat(excluded, ",") end
end

-- Returns an error message if the job has nowhere to run.
local function place(options)
  local named = named_in(options.constraint)
  if #named > 1 then return nil end
  local architecture = named[1] or output_of("/bin/uname -m"):match("%S+")
  if not named[1] then
    local nodes, partitions = requested_nodes(options), non_empty(options.partition)
    if nodes and #nodes_without(architecture, nodes) > 0 then return nil end
    if non_empty(options.reservation) and reserves_only_others(architecture, options.reservation) then return nil end
    local other = alternative_to(architecture, partitions or DEFAULT_PARTITION)
    if other and (partitions or #named_in(options.prefer) > 0) then return nil end
    if other then
      return string.format("this node is %s, but the partition %s has no compute node of that architecture. " ..
        "Add -C %s if the job's programs run there.", architecture, DEFAULT_PARTITION, other)
    end
    restrict(options, "constraint", architecture)
  end
  -- While SLURM tries the preferred features, it ignores the constraint.
  if non_empty(options.prefer) and #named_in(options.prefer) == 0 then restrict(options, "prefer", architecture) end
end

function slurm_cli_pre_submit(options, component)
  local is_step = options.type == "srun" and tonumber(options.jobid or "")
  local is_loan = options.type == "sbatch" and options.wrap == "<%= loanScript %>"
  local message = not is_step and not is_loan and place(options)
  if not message then return pre_submit(options, component) end
  io.stderr:write(options.type, ": error: ", message, "\n")
  return slurm.ERROR
end
`;
