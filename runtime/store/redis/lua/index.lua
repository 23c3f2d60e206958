-- Index: keeps all that actors are found by in step with their records.
-- What a batch changes is gathered here and written at its end, by key instead of by actor: a key that many actors
-- share costs one call. Whoever changes the index calls `writeIndex` last, and `writeEntries` before changing an actor
-- for the second time. Within a script nothing reads it.
local moves, dues, expiries = {}, {}, {}
-- The arguments for those that come to the sorted set of keyed.lua, and for those that are gone from it.
local members = {}
-- By serial: the times that actors come to, and those that they leave.
local wakes, ends = { come = {}, gone = {} }, { come = {}, gone = {} }
local counts, waiting, shapeUses = {}, {}, {}

-- The shape of an actor before it is inserted, and after it is deleted.
local ABSENT = {}
-- What a script notes in a shape, behind its five stored values: its RANK:LANE, and whether the lane has a key.
local PLACE, HAS_KEY = 6, 7

local function of(all, key)
  local part = all[key]
  if not part then
    part = {}
    all[key] = part
  end
  return part
end

-- Adds to the list at `key`. A table that is made with its first value is much cheaper than one that grows.
local function push(all, key, value)
  local list = all[key]
  if list then list[#list + 1] = value else all[key] = { value } end
end

local function useShape(shape, by)
  if type(shape) ~= 'number' then return end
  local number = digits(shape)
  shapeUses[number] = (shapeUses[number] or 0) + by
end

-- Moves an actor from the labels and the tally of one shape to those of another.
local function setShape(seq, before, after)
  local afters = moves[before]
  if afters then push(afters, after, seq) else moves[before] = { [after] = { seq } } end
end

local function gather(shard, place, way, seq)
  local change = dues[place]
  if not change then
    change = { come = false, gone = false }
    dues[place] = change
  end
  if change[way] then push(change[way], shard, seq) else change[way] = { [shard] = { seq } } end
end

-- `way`: whether the actor has 'come' to this place of the due index or is 'gone' from it; a time below 0 is never.
local function setDue(shard, wake, shape, seq, way)
  if wake < 0 then return end
  if not shape[PLACE] then shape[PLACE], shape[HAS_KEY] = digits(shape[2]) .. ':' .. shape[1], hasKey(shape[1]) end
  wakes[way][seq] = wake
  gather(shard, shape[PLACE], way, seq)
  if shape[HAS_KEY] then
    gather(shard, '0:', way, seq)
    if way == 'come' then push(members, way, '0') end
    push(members, way, keyedMember(shape, wake, seq, shard))
  end
  waiting[shape] = (waiting[shape] or 0) + (way == 'come' and 1 or -1)
end

-- The same for the time at which it expires.
local function setExpiry(seq, expire, way)
  if expire < 0 then return end
  push(expiries, way, seq)
  ends[way][seq] = expire
end

-- Deletes an actor's record, journals and name, but not what it is found by.
local function deleteActor(id, seq)
  for _, stream in ipairs(call('HKEYS', G .. 'n:' .. id)) do call('DEL', G .. 'j:' .. id .. ':' .. stream) end
  call('DEL', G .. 'a:' .. id, G .. 'b:' .. id, G .. 'n:' .. id)
  if seq then call('HDEL', G .. 's:' .. math.floor(seq / BUCKET), seq % BUCKET) end
end
