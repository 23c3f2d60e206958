-- Index, second part: writes what was gathered. Cost: a few calls for each key that changes.

local function count(key, field, by)
  local fields = counts[key]
  if fields then fields[field] = (fields[field] or 0) + by else counts[key] = { [field] = by } end
end

local function writeMoves()
  local come, gone = {}, {}
  for before, afters in next, moves do
    for after, seqs in next, afters do
      local sets, tallies = inSets(seqs), 't:' .. (before[5] or after[5])
      noteLabels(come, after, before, sets)
      noteLabels(gone, before, after, sets)
      if before ~= ABSENT then count(tallies, before[3], -#seqs) end
      if after ~= ABSENT then count(tallies, after[3], #seqs) end
    end
  end
  writeLabels(come, gone)
end

-- Whether these changes of the due index meet only first chunks, as they do without a long backlog.
local function areShort(changes)
  local size = 0
  for place, change in next, changes do
    for _, shards in next, change do
      for shard in next, shards or NONE do
        if size == ARGUMENTS_MAX then return false end
        size = size + 1
        arguments[size] = G .. 'u:' .. digits(shard) .. ':' .. place
      end
    end
  end
  return size == 0 or call('EXISTS', unpack(arguments, 1, size)) == 0
end

-- `come` and `gone`: serials, or nil.
local function writeDue(shard, place, come, gone, isShort, isListed)
  local name, list = 'u:' .. shard .. ':' .. place, isListed and G .. 'v:' .. shard
  if list and isShort and not gone and #come <= CHUNK_TIMES then
    sortEntries(come, wakes.come)
    -- A place that was not listed is empty, so these fit.
    if call('ZADD', list, 'LT', digits(wakes.come[come[1]]), place) == 1 then
      return addTo(chunkKey(name, FIRST), come, wakes.come, 1, #come)
    end
    return add(name, FIRST, come, wakes.come, 1, #come)
  end
  local least, empty = writeTimes(name, come, gone, wakes, isShort)
  if list and empty then call('ZREM', list, place) end
  if list and least then call('ZADD', list, 'LT', digits(least), place) end
end

local function writeDues()
  local areAllShort, areSeveral = areShort(dues), next(dues, (next(dues))) ~= nil
  for place, change in next, dues do
    local isShort = areAllShort or areSeveral and areShort({ [place] = change })
    local come, gone, isListed = change.come or NONE, change.gone or NONE, not hasKey(place)
    for shard, seqs in next, come do writeDue(digits(shard), place, seqs, gone[shard], isShort, isListed) end
    for shard, seqs in next, gone do
      if not come[shard] then writeDue(digits(shard), place, nil, seqs, isShort, isListed) end
    end
  end
end

local function writeKeyed(command, values)
  for at = 1, #values, ARGUMENTS_MAX do
    call(command, KEYED, unpack(values, at, math.min(#values, at + ARGUMENTS_MAX - 1)))
  end
end

-- Writes all but the counts.
local function writeEntries()
  writeMoves()
  writeDues()
  writeTimes('x', expiries.come, expiries.gone, ends)
  writeKeyed('ZREM', members.gone or NONE)
  writeKeyed('ZADD', members.come or NONE)
  moves, dues, expiries, members = {}, {}, {}, {}
end

local function dropCount(key, field) call('HDEL', key, field) end

local function dropShape(key, number)
  local text = call('HGET', G .. 'k', number)
  if text then call('HDEL', G .. 'ki', text) end
  call('HDEL', G .. 'k', number)
  call('HDEL', key, number)
end

-- Adds `changes` to the fields of a hash, and calls `drop` for those that reach 0. Several are read and written at once.
local function writeCounts(key, changes, drop)
  local size = 0
  for field in next, changes do arguments[size + 1], size = field, size + 1 end
  if size <= 2 or 2 * size > ARGUMENTS_MAX then
    for field, by in next, changes do
      if call('HINCRBY', key, field, digits(by)) <= 0 then drop(key, field) end
    end
    return
  end
  local before, at = call('HMGET', key, unpack(arguments, 1, size)), 0
  size = 0
  for field, by in next, changes do
    at = at + 1
    local sum = (before[at] or 0) + by
    if sum > 0 then
      arguments[size + 1], arguments[size + 2], size = field, digits(sum), size + 2
    else
      drop(key, field)
    end
  end
  if size > 0 then call('HSET', key, unpack(arguments, 1, size)) end
end

local function writeIndex()
  writeEntries()
  for shape, by in next, waiting do
    count(shape[HAS_KEY] and 'keyed' or 'lanes', shape[1], by)
    count('r:' .. shape[1], digits(shape[2]), by)
  end
  for key, fields in next, counts do
    for field, by in next, fields do
      if by == 0 then fields[field] = nil end
    end
    writeCounts(G .. key, fields, dropCount)
  end
  -- With those that came and went within this batch.
  writeCounts(G .. 'kn', shapeUses, dropShape)
end
