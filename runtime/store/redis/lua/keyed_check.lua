-- Keyed, check: finds out whether somebody has deleted the sorted set of keyed.lua, and has keyed_repair.lua build it
-- again. Operators delete it for a rollback, which they may then call off.
local COUNTED_LANES_MAX = 1000

-- How many members the set must have. With many lanes, it counts only one for each.
local function leastMembers()
  local lanes = call('HLEN', G .. 'keyed')
  if lanes > COUNTED_LANES_MAX then return lanes end
  local counts, sum = call('HGETALL', G .. 'keyed'), 0
  for at = 2, #counts, 2 do sum = sum + tonumber(counts[at]) end
  return sum
end

-- Whether the set may lack members because of an older version (redis.K1).
local function awaitsRepair()
  if call('EXISTS', G .. 'od') == 1 or call('GET', G .. 'oseq') ~= call('GET', G .. 'seq') then return true end
  local fences = call('HGETALL', G .. 'f')
  for at = 1, #fences, 2 do
    if tonumber(call('HGET', G .. 'oe', fences[at]) or -1) ~= cmsgpack.unpack(fences[at + 1])[1] then return true end
  end
  return false
end

local function checkKeyed()
  local members = call('ZCARD', G .. 'o')
  if members >= leastMembers() or members > 0 and awaitsRepair() then return end
  for _, shard in ipairs(call('HKEYS', G .. 'oe')) do call('HSET', G .. 'od', shard, '') end
end
