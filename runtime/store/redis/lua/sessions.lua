-- Sessions: who lives, and who may write where. ARGV: what, then its arguments. See runtime/store/fence_table.ts.
local what, node, boot = ARGV[1], ARGV[2], ARGV[3]
local now = nowMs()

local function sessionOf(name)
  local packed = call('HGET', G .. 'e', name)
  return packed and cmsgpack.unpack(packed)
end

local function lives(name, start)
  local session = sessionOf(name)
  return session and session[1] == start and session[2] > now
end

local function fenceOf(shard)
  local packed = call('HGET', G .. 'f', shard)
  return packed and cmsgpack.unpack(packed) or { 0, false, false, false, 0 }
end

local function setFence(shard, fence)
  call('HSET', G .. 'f', shard, cmsgpack.pack(fence))
end

-- `successor`: false, or the node for whom the shard is reserved until `till`.
local function release(shard, successor, till)
  local fence = fenceOf(shard)
  if fence[2] ~= node or fence[3] ~= boot then return end
  setFence(shard, { fence[1], false, false, successor, till })
end

-- `oe` has the epoch of each shard's last owner that kept the sorted set of keyed.lua (redis.K1).
local function noteOwner(shard, before, epoch)
  local isKept = tonumber(call('HGET', G .. 'oe', shard) or -1) == before
  if not isKept and call('ZSCORE', G .. 'v:' .. shard, '0:') then call('HSET', G .. 'od', shard, '') end
  if not isKept and call('EXISTS', G .. 'o') == 1 then call('SET', G .. 'os', '-') end
  call('HSET', G .. 'oe', shard, digits(epoch))
end

letIn()
if what == 'renew' then
  local ttl, opening = tonumber(ARGV[4]), ARGV[5] == '1'
  if not opening and not lives(node, boot) then
    local session = sessionOf(node)
    return { session and session[1] ~= boot and 2 or 0, tostring(now) }
  end
  if opening then
    local previous = sessionOf(node)
    if not previous or previous[1] ~= boot then checkKeyed() end
    local all = call('HGETALL', G .. 'e')
    for at = 1, #all, 2 do
      if cmsgpack.unpack(all[at + 1])[2] + LISTED_MS <= now then call('HDEL', G .. 'e', all[at]) end
    end
  end
  call('HSET', G .. 'e', node, cmsgpack.pack({ boot, now + ttl, ARGV[6] }))
  return { 1, tostring(now) }
elseif what == 'leave' then
  local session = sessionOf(node)
  if session and session[1] == boot then call('HDEL', G .. 'e', node) end
  for _, shard in ipairs(call('HKEYS', G .. 'f')) do release(shard, false, 0) end
  return 1
elseif what == 'release' then
  local successor = ARGV[4] ~= '' and ARGV[4]
  local till = successor and now + tonumber(ARGV[5]) or 0
  for at = 6, #ARGV do release(ARGV[at], successor, till) end
  return 1
elseif what == 'acquire' then
  local outcomes = {}
  for at = 4, #ARGV do
    local fence = fenceOf(ARGV[at])
    local mine = fence[2] == node and fence[3] == boot
    local owned = fence[2] and not mine and lives(fence[2], fence[3])
    local reserved = fence[4] and fence[4] ~= node and fence[5] > now
    if owned or reserved then
      table.insert(fence, 1, 0)
      outcomes[#outcomes + 1] = cmsgpack.pack(fence)
    else
      -- The time: what Redis has forgotten, emptied or set back, doesn't give an old owner's epoch to a new one
      -- (store.S1).
      local epoch = mine and fence[1] + 1 or math.max(fence[1] + 1, now)
      local taken = { epoch, node, boot, false, 0 }
      setFence(ARGV[at], taken)
      noteOwner(ARGV[at], fence[1], epoch)
      table.insert(taken, 1, 1)
      outcomes[#outcomes + 1] = cmsgpack.pack(taken)
    end
  end
  return outcomes
end
