-- Lane: due entries of one lane and rank in some shards, as they are stored; the caller sorts them.
-- ARGV[1]: packed {lane, rank, shards, from, past, till, most}. Returns one text for each shard: serials and times of
-- the first `most` entries behind (from, past) up to `till`, separated by spaces.
-- Cost: O(shards × most), some three calls a shard.
local q = cmsgpack.unpack(ARGV[1])
local lane, rank, shards, from, past, till, most = q[1], q[2], q[3], q[4], q[5], q[6], q[7]
local place, keyed = rank .. ':' .. lane, hasKey(lane)

-- Whether a shard may have something up to `till`; lanes with keys are not listed.
local function mayHave(shard)
  if keyed then return true end
  local listed = call('ZSCORE', G .. 'v:' .. shard, place)
  return listed and tonumber(listed) <= till
end

local texts = {}
for at, number in ipairs(shards) do
  local shard = digits(number)
  texts[at] = mayHave(shard) and table.concat(readEntries('u:' .. shard .. ':' .. place, from, till, most, past), ' ') or ''
end
return texts
