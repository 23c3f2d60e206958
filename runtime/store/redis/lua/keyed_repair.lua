-- Keyed, repair: brings the sorted set of keyed.lua in step with what versions up to 0.6.0 have written.
-- Invariant: redis.K1. The set lacks only actors with serials beyond `oseq`, which such a version has inserted, and
-- those of shards in `od`, which it has owned (sessions.lua), or of shards that it owns now.
local REPAIRS_MAX = 256
local UNESCAPED = { ['\1\1'] = '\0', ['\1\2'] = '\1' }

local function laneOf(name)
  return find(name, '\1', 1, true) and string.gsub(name, '\1.', UNESCAPED) or name
end

-- Whether the shard's due index, which every version keeps, has the entry of a member.
local function isStored(lane, order, wake, seq, shard)
  local name = 'u:' .. digits(shard) .. ':' .. digits(9 - order) .. ':' .. lane
  local time = call('ZSCORE', chunkKey(name, FIRST), member(seq)) or
    call('ZSCORE', chunkKey(name, chunkAt(name, boundOf(wake, seq))), member(seq))
  return time and tonumber(time) == wake
end

-- Removes some of the members that no read may come across. `os` has the bound from which they are still to be checked.
local function sweepKeyed()
  local from = call('GET', G .. 'os')
  if not from then return end
  local members = call('ZRANGEBYLEX', KEYED, from, '+', 'LIMIT', '0', digits(REPAIRS_MAX))
  for _, one in ipairs(members) do
    local name = string.sub(one, 1, -POSITION_BYTES - 2)
    if not isStored(laneOf(name), struct.unpack(POSITION, one, #name + 2)) then call('ZREM', KEYED, one) end
  end
  if #members < REPAIRS_MAX then call('DEL', G .. 'os') else call('SET', G .. 'os', '(' .. members[#members]) end
end

local function addKeyed(id)
  local record, seq, created, shard = recordOf(id)
  if not (record and record[2]) then return end
  local shape = shapeOf(record[4])
  if hasKey(shape[1]) then call('ZADD', KEYED, '0', keyedMember(shape, wakeOf(record, created), seq, shard)) end
end

local function repairInserts(known, last)
  local till = math.min(last, known + REPAIRS_MAX)
  if last - known > call('ZCARD', KEYED) + REPAIRS_MAX then
    -- Most of those inserts have no key, or are over: the shards' due actors are fewer.
    for _, shard in ipairs(call('HKEYS', G .. 'oe')) do call('HSET', G .. 'od', shard, '') end
    till = last
  else
    for seq = known + 1, till do addKeyed(idOf(seq)) end
  end
  call('SET', G .. 'oseq', digits(till))
  return till == last
end

-- `od` has for each shard the wake time and serial up to which it is repaired.
local function repairShards(shards)
  local left = REPAIRS_MAX
  for _, shard in ipairs(shards) do
    local from, past = cmsgpack.unpack(call('HGET', G .. 'od', shard) .. cmsgpack.pack(0, -1))
    local seqs, times = readTimes('u:' .. shard .. ':0:', from, '+inf', left, past)
    for _, seq in ipairs(seqs) do addKeyed(idOf(seq)) end
    if #seqs == left then return call('HSET', G .. 'od', shard, cmsgpack.pack(times[left], seqs[left])) end
    call('HDEL', G .. 'od', shard)
    left = left - #seqs - 1
    if left == 0 then return end
  end
end

-- Does a part of what is left to do, and tells whether the set can be read.
local function isRepaired()
  local serials = call('MGET', G .. 'oseq', G .. 'seq')
  local known, last = tonumber(serials[1] or 0), tonumber(serials[2] or 0)
  if known < last then
    letIn()
    if not repairInserts(known, last) then return false end
  end
  local shards = call('HKEYS', G .. 'od')
  if #shards == 0 then return true end
  letIn()
  repairShards(shards)
  return false
end
