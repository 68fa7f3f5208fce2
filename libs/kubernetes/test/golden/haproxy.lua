-- Rendered by cluster-os-bootstrap. Changes are overwritten.
local LOOK_MS = 250
local LATE_MS = 1500
-- Longer than an earlier worker lives after a reload: "hard-stop-after".
local ALONE_AFTER_MS = 4000

local function set_listening(wanted)
  for _, name in ipairs({ "api", "pods" }) do
    local frontend = core.frontends[name]
    if wanted then frontend:resume() else frontend:pause() end
  end
end

-- By the statistics, since haproxy 2.6 has no function for it.
local function count_servers()
  return core.backends["alone"]:get_stats()["act"] + core.backends["several"]:get_stats()["act"]
end

-- A server that was alone and is one of several now is looked at there only.
local function end_what_began_alone()
  local several = core.backends["several"].servers
  for name, server in pairs(core.backends["alone"].servers) do
    local one_of_several = several[name]
    if one_of_several and one_of_several:get_stats()["status"] == "DOWN" then server:shut_sess() end
  end
end

-- By a server's name: for how long its present check has lasted, in milliseconds.
local checked_for = {}

-- Whether its present check is late, or its last one was. haproxy marks one that is under way by a star.
local function is_late(name, stats)
  local is_under_way = (stats["check_status"] or ""):sub(1, 1) == "*"
  checked_for[name] = is_under_way and (checked_for[name] or 0) + LOOK_MS or 0
  return math.max(checked_for[name], stats["check_duration"] or 0) >= LATE_MS
end

-- A server without weight keeps its connections and gets no more. Where all are late, each is as good as another.
local function prefer_the_prompt()
  local servers = core.backends["several"].servers
  local late, is_any_prompt = {}, false
  for name, server in pairs(servers) do
    local stats = server:get_stats()
    late[name] = is_late(name, stats)
    if stats["status"] == "UP" and not late[name] then is_any_prompt = true end
  end
  for name, server in pairs(servers) do
    local weight = (late[name] and is_any_prompt) and 0 or 1
    if server:get_weight() ~= weight then server:set_weight(tostring(weight)) end
  end
end

local is_listening, is_alone, waited = true, false, 0

local function round()
  prefer_the_prompt()
  local has_servers = count_servers() > 0
  if has_servers ~= is_listening then
    set_listening(has_servers)
    is_listening = has_servers
  end
  -- Workers share their sockets: one that was told to go just as it paused them has paused them for us.
  if not is_alone and waited >= ALONE_AFTER_MS then
    if is_listening then
      set_listening(false)
      set_listening(true)
    end
    is_alone = true
  end
  end_what_began_alone()
end

-- haproxy does not restart a task, so an error must not end this one.
core.register_task(function()
  local last_error
  while true do
    local is_done, message = pcall(round)
    if not is_done and message ~= last_error then core.Warning("the balancer's script failed: " .. tostring(message)) end
    last_error = message
    core.msleep(LOOK_MS)
    waited = waited + LOOK_MS
  end
end)
