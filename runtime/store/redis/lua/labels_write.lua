-- Index, the labels: writes those that actors have gained and lost.
-- Cost: two calls for each set that changes, and one or two more for one that is emptied.

-- The remainders of serials, by the number of their set.
local function inSets(seqs)
  local rest = seqs[1] % CHUNK
  local sets = { [(seqs[1] - rest) / CHUNK] = { digits(rest) } }
  for at = 2, #seqs do
    rest = seqs[at] % CHUNK
    push(sets, (seqs[at] - rest) / CHUNK, digits(rest))
  end
  return sets
end

local function contains(list, value)
  for at = 1, #list do
    if list[at] == value then return true end
  end
end

-- Notes `sets` under each LABEL that `shape` has and `other` lacks. Every actor has the empty one.
local function noteLabels(notes, shape, other, sets)
  if shape == ABSENT then return end
  local kind, labels, others = shape[5], shape[4], other[4] or NONE
  if other == ABSENT then push(notes, kind .. '\n', sets) end
  for at = 1, #labels do
    local label = labels[at]
    if label ~= others[at] and label ~= '' and not contains(others, label) then push(notes, kind .. '\n' .. label, sets) end
  end
end

local function joined(noted)
  if #noted == 1 then return noted[1] end
  local all = {}
  for at = 1, #noted do
    for number, rests in next, noted[at] do
      local list = all[number]
      if list then
        local size = #list
        for n = 1, #rests do list[size + n] = rests[n] end
      else
        all[number] = { unpack(rests) }
      end
    end
  end
  return all
end

local function addLabel(name, sets)
  local size = 0
  for number, rests in next, sets do
    local text = digits(number)
    call('SADD', G .. 'p:' .. name .. ':' .. text, unpack(rests))
    arguments[size + 1], arguments[size + 2], size = text, text, size + 2
  end
  call('ZADD', G .. 'd:' .. name, unpack(arguments, 1, size))
end

-- Answers whether any of these sets is left.
local function removeLabel(name, sets)
  local size = 0
  for number, rests in next, sets do
    size = size + 1
    arguments[size] = G .. 'p:' .. name .. ':' .. digits(number)
    call('SREM', arguments[size], unpack(rests))
  end
  -- Most often all of the sets are left, or none.
  local left = call('EXISTS', unpack(arguments, 1, size))
  if left == size then return true end
  local at, emptied = 0, 0
  for number in next, sets do
    at = at + 1
    if left == 0 or call('EXISTS', arguments[at]) == 0 then
      emptied = emptied + 1
      arguments[emptied] = digits(number)
    end
  end
  call('ZREM', G .. 'd:' .. name, unpack(arguments, 1, emptied))
  return left > 0
end

-- `come` and `gone`: what `noteLabels` has noted.
local function writeLabels(come, gone)
  local listed, size = {}, 0
  for name, noted in next, come do
    addLabel(name, joined(noted))
    if find(name, '\n#', 1, true) then listed[size + 1], listed[size + 2], size = '0', name, size + 2 end
  end
  for name, noted in next, gone do
    local isLeft = removeLabel(name, joined(noted))
    if find(name, '\n#', 1, true) then
      if isLeft or call('EXISTS', G .. 'd:' .. name) == 1 then
        listed[size + 1], listed[size + 2], size = '0', name, size + 2
      else
        call('ZREM', G .. 'l', name)
      end
    end
  end
  for at = 1, size, ARGUMENTS_MAX do
    call('ZADD', G .. 'l', unpack(listed, at, math.min(size, at + ARGUMENTS_MAX - 1)))
  end
end
