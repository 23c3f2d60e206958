-- Runs before every script that passes the proxy (upstash_proxy.ts), which defines COMMANDS, IS_FULL and the limits.
local struct = nil
local cmsgpack = { pack = cmsgpack.pack, unpack = cmsgpack.unpack }
local GROWING = { SET = 1, MSET = 1, INCR = 1, HSET = 1, HINCRBY = 1, RPUSH = 1, SADD = 1, ZADD = 1 }

local function tagOf(key) return string.match(key, '{([^}]+)}') or key end

local function problemOf(name, args)
  if not COMMANDS[name] then return "ERR Command is not available: '" .. name .. "'" end
  if IS_FULL and GROWING[name] then return 'ERR DB capacity quota exceeded' end
  local hasManyKeys = name == 'MGET' or name == 'DEL' or name == 'SINTER' or name == 'EXISTS'
  for at, arg in ipairs(args) do
    local isTooLong = #tostring(arg) > NAME_BYTES_MAX
    local isKey = at == 1 or hasManyKeys or name == 'MSET' and at % 2 == 1
    if name == 'ZUNION' then isKey = at > 1 and at <= args[1] + 1 end
    if isKey then
      if isTooLong then return 'ERR max key size exceeded' end
      if tagOf(arg) ~= tagOf(KEYS[1]) then return 'ERR Dynamic keys are not allowed in Lua scripts' end
    elseif isTooLong and string.sub(name, 1, 1) == 'H' and at % 2 == 0 then
      return 'ERR max field size exceeded'
    elseif isTooLong and (name == 'SADD' or name == 'ZADD') then
      return 'ERR max member size exceeded'
    end
  end
end

local real = redis
local redis = {
  call = function(name, ...)
    local problem = problemOf(name, { ... })
    if problem then error({ err = problem }) end
    return real.call(name, ...)
  end,
  pcall = function(name, ...)
    local problem = problemOf(name, { ... })
    return problem and { err = problem } or real.pcall(name, ...)
  end,
}

local function bytesOf(value)
  if type(value) ~= 'table' then return #tostring(value) end
  local bytes = 0
  for _, item in ipairs(value) do bytes = bytes + bytesOf(item) end
  return bytes
end

local function checked(reply)
  return bytesOf(reply) > REQUEST_BYTES_MAX and { err = 'ERR max request size exceeded' } or reply
end
