-- Keyed: the sorted set `o`, which has the due index of all lanes with keys once more, in the order of lane, rank, wake
-- time and serial. So the keys of a queue lie together, and a lane is read without a look into each shard.
-- Versions up to 0.6.0 don't keep it: keyed_repair.lua adds what they have left out, and removes what they have left in.
local KEYED = G .. 'o'
-- Follows a member's lane and a NUL: 9 - rank, wake time, serial, shard.
local POSITION, POSITION_BYTES = '>I1I7I5I2', 15
local ESCAPED = { ['\0'] = '\1\1', ['\1'] = '\1\2' }

-- A lane without NULs, in the same order.
local function sortable(lane)
  if not (find(lane, '\0', 1, true) or find(lane, '\1', 1, true)) then return lane end
  return (string.gsub(lane, '.', ESCAPED))
end

local function keyedMember(shape, wake, seq, shard)
  return sortable(shape[1]) .. '\0' .. struct.pack(POSITION, 9 - shape[2], wake, seq, shard)
end
