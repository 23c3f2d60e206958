-- Due: actors of some shards and of all lanes in the order of their wake times.
-- ARGV[1]: packed {from, until, limit, shards, places, keyed}: what wakes in [from, until). `places` bounds how many of the due
-- index are looked at; the caller asks again for the rest. Answers how many of the shards it has dealt with, and the
-- time up to which that is complete; then id, wake, lane, rank and serial of each.
-- Cost: O(places + limit × log(places)): places are merged by a heap, and opened when it is their turn.
local q = cmsgpack.unpack(ARGV[1])
local from, till, limit, shards, placesMax, keyed = unpack(q)

-- Puts `place` in the heap at or below number `at`, which is free. A place stands where its next entry does, or, not
-- opened yet, at a time before it.
local function sink(heap, at, place)
  while true do
    local child = 2 * at
    local one, other = heap[child], heap[child + 1]
    if not one then break end
    if other and (other.time < one.time or (other.time == one.time and other.seq < one.seq)) then
      child, one = child + 1, other
    end
    if place.time < one.time or (place.time == one.time and place.seq < one.seq) then break end
    heap[at], at = one, child
  end
  heap[at] = place
end

-- Moves a place to its next entry; false at its end.
local function advance(place, to, page)
  place.at = place.at + 1
  if not place.seqs or (not place.seqs[place.at] and #place.seqs == page) then
    place.seqs, place.times = readTimes(place.name, place.time, to, page, place.seq)
    place.at = 1
  end
  place.seq, place.time = place.seqs[place.at], place.times[place.at]
  return place.seq ~= nil
end

-- Calls `visit` with the first `wanted` entries of all places, none beyond `to`, a score bound.
local function merge(places, wanted, to, visit)
  local page = math.min(CHUNK_TIMES, 4 + math.ceil(wanted / math.max(1, #places)))
  table.sort(places, function(a, b) return a.time < b.time end)
  local heap, visited = places, 0
  while heap[1] and visited < wanted do
    local place = heap[1]
    if place.seqs then
      visit(place)
      visited = visited + 1
    end
    if advance(place, to, page) then
      sink(heap, 1, place)
    else
      local last = table.remove(heap)
      if heap[1] then sink(heap, 1, last) end
    end
  end
end

-- When the first entry of a place is, nil without any; and a time that may be listed for it: whatever comes to stand
-- before that is listed by who writes it (times_write.lua).
local function firstOf(name)
  local first = call('ZRANGE', chunkKey(name, FIRST), 0, 0, 'WITHSCORES')[2]
  if first then return tonumber(first), tonumber(first) end
  local bound = boundsAfter(name, FIRST, 1)[1]
  if not bound then return nil end
  first = call('ZRANGE', chunkKey(name, bound), 0, 0, 'WITHSCORES')[2]
  return tonumber(first), tonumber(string.sub(bound, 1, 16))
end

-- Whether a place has something up to `till`. `listed`: the time in v:SHARD, which is early once what was first is gone:
-- it is put right here, so that the place is not opened in vain every time. A server that takes no writes leaves it.
local function isDue(shard, place, listed)
  local first, bound = firstOf(place.name)
  if first and bound > listed then
    redis.pcall('ZADD', G .. 'v:' .. shard, 'XX', bound, place.rank .. ':' .. place.lane)
  end
  return first and first <= till
end

local found = {}
local function tell(place) found[#found + 1] = { place.seq, place.time, place.lane, place.rank } end

-- The ids of what was told, in its order. Cost: one call for each bucket of names.
local function idsOfFound()
  local buckets, ids = {}, {}
  for at, entry in ipairs(found) do
    local bucket = math.floor(entry[1] / BUCKET)
    local part = buckets[bucket] or { {}, {} }
    buckets[bucket] = part
    table.insert(part[1], at)
    table.insert(part[2], tostring(entry[1] % BUCKET))
  end
  for bucket, part in pairs(buckets) do
    local names = call('HMGET', G .. 's:' .. bucket, unpack(part[2]))
    for number, at in ipairs(part[1]) do ids[at] = names[number] end
  end
  return ids
end

-- A shard's places that may have something before `till`, each followed by its listed time. Lanes with keys share one.
local function nearPlaces(shard)
  if not keyed then return call('ZRANGEBYSCORE', G .. 'v:' .. shard, '-inf', '(' .. till, 'WITHSCORES') end
  local listed = call('ZSCORE', G .. 'v:' .. shard, '0:')
  return listed and tonumber(listed) < till and { '0:', listed } or {}
end

local places, looked, dealtWith = {}, 0, 0
for _, shard in ipairs(shards) do
  if looked >= placesMax then break end
  local near = nearPlaces(shard)
  for at = 1, #near, 2 do
    local colon = string.find(near[at], ':', 1, true)
    local listed = tonumber(near[at + 1])
    local place = { name = 'u:' .. shard .. ':' .. near[at], at = 0, time = math.max(from, listed), seq = -1 }
    place.rank, place.lane = string.sub(near[at], 1, colon - 1), string.sub(near[at], colon + 1)
    if isDue(shard, place, listed) then places[#places + 1] = place end
  end
  looked = looked + #near / 2
  dealtWith = dealtWith + 1
end
local completeTo = till
merge(places, limit + 1, '(' .. till, function(place)
  if #found < limit then tell(place) else completeTo = place.time end
end)
local answer, ids = { dealtWith, completeTo }, idsOfFound()
for at, entry in ipairs(found) do
  local seq, time, name, rank = unpack(entry)
  if name == '' then
    local record = recordOf(ids[at])
    local shape = record and shapeOf(record[4]) or {}
    name, rank = shape[1], shape[2]
  end
  -- Either is missing only for a damaged record.
  if ids[at] and name then
    local last = #answer
    answer[last + 1], answer[last + 2], answer[last + 3] = ids[at], time, name
    answer[last + 4], answer[last + 5] = tonumber(rank), seq
  end
end
return answer
