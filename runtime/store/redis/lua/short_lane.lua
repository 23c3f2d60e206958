-- Short lane: all entries of one lane and rank in some shards, in their order, if they are few.
-- ARGV: lane, rank, how many are few, and the shards, separated by spaces. Returns one text as lane.lua does for a shard;
-- false if this rank of the lane has more in the group, or some are not in the first chunk of their shard.
-- Cost: O(shards + entries), in three calls.
local lane, rank = ARGV[1], ARGV[2]
if tonumber(call('HGET', G .. 'r:' .. lane, rank) or 0) > tonumber(ARGV[3]) then return false end
local place, directory, chunk = ':' .. rank .. ':' .. lane, G .. 'u:', chunkKey('u:', FIRST)
local directories, chunks, count = {}, {}, 0
for shard in string.gmatch(ARGV[4], '%d+') do
  count = count + 1
  directories[count], chunks[count] = directory .. shard .. place, chunk .. shard .. place
end
if call('EXISTS', unpack(directories)) > 0 then return false end
chunks[count + 1] = 'WITHSCORES'
return table.concat(call('ZUNION', count, unpack(chunks)), ' ')
