-- Index, second part: writes what was gathered. Cost: a few calls for each key that changes.

local function count(key, field, by)
  local fields = of(counts, key)
  fields[field] = (fields[field] or 0) + by
end

-- The labels of a shape as a set, with the empty one that every actor carries.
local function labelsOf(shape)
  if shape == ABSENT then return ABSENT end
  local labels = { [''] = true }
  for _, label in ipairs(shape[4]) do labels[label] = true end
  return labels
end

-- The remainders of serials, by the number of their set.
local function inSets(seqs)
  local sets = {}
  for at = 1, #seqs do
    local rest = seqs[at] % CHUNK
    local rests = of(sets, (seqs[at] - rest) / CHUNK)
    rests[#rests + 1] = digits(rest)
  end
  return sets
end

-- Notes `sets` under each of `labels` that is none of `others`: by label and set, lists of remainders.
local function noteLabels(notes, kind, labels, others, sets)
  for label in pairs(labels) do
    if not others[label] then
      local noted = of(notes, kind .. '\n' .. label)
      for set, rests in pairs(sets) do table.insert(of(noted, set), rests) end
    end
  end
end

local function joined(lists)
  if #lists == 1 then return lists[1] end
  local all = {}
  for _, list in ipairs(lists) do
    for at = 1, #list do all[#all + 1] = list[at] end
  end
  return all
end

-- Gives `command` the remainders of each of a label's sets. Answers the numbers of these sets, and their keys.
local function changeSets(command, name, sets)
  local prefix, numbers, keys = G .. 'p:' .. name .. ':', {}, {}
  for number, lists in pairs(sets) do
    local at = #numbers + 1
    numbers[at] = digits(number)
    keys[at] = prefix .. numbers[at]
    call(command, keys[at], unpack(joined(lists)))
  end
  return numbers, keys
end

local function isCounted(name) return string.find(name, '\n#', 1, true) end

local function addLabel(name, sets)
  local scored = {}
  for at, number in ipairs((changeSets('SADD', name, sets))) do scored[2 * at - 1], scored[2 * at] = number, number end
  call('ZADD', G .. 'd:' .. name, unpack(scored))
  if isCounted(name) then call('ZADD', G .. 'l', '0', name) end
end

local function removeLabel(name, sets)
  local numbers, keys = changeSets('SREM', name, sets)
  -- Most often all of the sets are left, or none.
  local left, emptied = call('EXISTS', unpack(keys)), {}
  if left < #keys then
    for at, key in ipairs(keys) do
      if left == 0 or call('EXISTS', key) == 0 then emptied[#emptied + 1] = numbers[at] end
    end
    call('ZREM', G .. 'd:' .. name, unpack(emptied))
  end
  if not isCounted(name) then return end
  if left > 0 or call('EXISTS', G .. 'd:' .. name) == 1 then
    call('ZADD', G .. 'l', '0', name)
  else
    call('ZREM', G .. 'l', name)
  end
end

local function writeMoves()
  local come, gone = {}, {}
  for before, afters in pairs(moves) do
    for after, seqs in pairs(afters) do
      local kind, had, has, sets = before[5] or after[5], labelsOf(before), labelsOf(after), inSets(seqs)
      noteLabels(come, kind, has, had, sets)
      noteLabels(gone, kind, had, has, sets)
      if before ~= ABSENT then count('t:' .. kind, before[3], -#seqs) end
      if after ~= ABSENT then count('t:' .. kind, after[3], #seqs) end
    end
  end
  for name, sets in pairs(come) do addLabel(name, sets) end
  for name, sets in pairs(gone) do removeLabel(name, sets) end
end

-- `change`: the serials that have come and are gone, by shard.
local function writeDues(place, change)
  local listed, numbers, shards, directories = not hasKey(place), {}, {}, {}
  for number in pairs(change.come) do numbers[#numbers + 1] = number end
  for number in pairs(change.gone) do
    if not change.come[number] then numbers[#numbers + 1] = number end
  end
  for at = 1, #numbers do
    shards[at] = digits(numbers[at])
    directories[at] = G .. 'u:' .. shards[at] .. ':' .. place
  end
  -- Without a long backlog, every shard has only its first chunk.
  local isShort = call('EXISTS', unpack(directories)) == 0
  for at, shard in ipairs(shards) do
    local come, gone = change.come[numbers[at]], change.gone[numbers[at]]
    local least, empty = writeTimes('u:' .. shard .. ':' .. place, come, gone, wakes, isShort)
    if listed and empty then call('ZREM', G .. 'v:' .. shard, place) end
    if listed and least then call('ZADD', G .. 'v:' .. shard, 'LT', digits(least), place) end
  end
end

-- Writes all but the counts.
local function writeEntries()
  writeMoves()
  for place, change in pairs(dues) do writeDues(place, change) end
  writeTimes('x', expiries.come, expiries.gone, ends)
  moves, dues, expiries = {}, {}, { come = {}, gone = {} }
end

local function writeIndex()
  writeEntries()
  for shape, by in pairs(waiting) do
    count(shape.hasKey and 'keyed' or 'lanes', shape[1], by)
    count('r:' .. shape[1], shape[2], by)
  end
  for key, fields in pairs(counts) do
    for field, by in pairs(fields) do
      if by ~= 0 and call('HINCRBY', G .. key, field, digits(by)) <= 0 then call('HDEL', G .. key, field) end
    end
  end
  for shape, by in pairs(shapeUses) do
    -- One that came and went within this batch counts 0 too.
    if call('HINCRBY', G .. 'kn', digits(shape), digits(by)) <= 0 then
      local text = call('HGET', G .. 'k', shape)
      if text then call('HDEL', G .. 'ki', text) end
      call('HDEL', G .. 'k', shape)
      call('HDEL', G .. 'kn', shape)
    end
  end
end
