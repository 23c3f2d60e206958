-- Times, second part: changes them. Entries are a list of serials, `seqs`, and their `times` by serial.
-- Cost: three calls for each chunk that changes, and a few more for one that overflows.

-- Most lists are in order already.
local function sortEntries(seqs, times)
  for at = 2, #seqs do
    local one, other = seqs[at - 1], seqs[at]
    if times[one] > times[other] or (times[one] == times[other] and one > other) then
      return table.sort(seqs, function(a, b) return times[a] < times[b] or (times[a] == times[b] and a < b) end)
    end
  end
end

-- The chunk of the sorted entry number `last`, and the number of the first entry that belongs in it too.
local function chunkOf(name, seqs, times, last, isShort)
  if isShort then return FIRST, 1 end
  local bound = chunkAt(name, boundOf(times[seqs[last]], seqs[last]))
  if last == 1 or bound == FIRST then return bound, 1 end
  local time, least = tonumber(string.sub(bound, 1, 16)), tonumber(string.sub(bound, 17))
  for at = last - 1, 1, -1 do
    local seq = seqs[at]
    if times[seq] < time or (times[seq] == time and seq < least) then return bound, at + 1 end
  end
  return bound, 1
end

-- The arguments of one call at a time: a table that has grown is cheaper than a new one.
local arguments = {}

-- The latest goes first, because Redis looks for an entry's place from the front.
local function addTo(key, seqs, times, first, last)
  local size, time, text = 0, nil, nil
  for at = last, first, -1 do
    local seq = seqs[at]
    if times[seq] ~= time then time, text = times[seq], digits(times[seq]) end
    arguments[size + 1] = text
    arguments[size + 2] = member(seq)
    size = size + 2
  end
  if size > 0 then call('ZADD', key, unpack(arguments, 1, size)) end
end

local function addChunks(name, seqs, times, first, last, size)
  for from = first, last, size do
    local bound = boundOf(times[seqs[from]], seqs[from])
    addTo(chunkKey(name, bound), seqs, times, from, math.min(last, from + size - 1))
    call('ZADD', G .. name, '0', bound)
  end
end

-- Takes all but the first `kept` entries out of a chunk; answers them in order with those that come.
local function mergeTail(key, kept, seqs, times, first, last)
  local tail, all, allTimes = call('ZRANGE', key, kept, '-1', 'WITHSCORES'), {}, {}
  call('ZREMRANGEBYRANK', key, kept, '-1')
  for at = 1, #tail, 2 do
    local seq = seqOf(tail[at])
    all[#all + 1], allTimes[seq] = seq, tonumber(tail[at + 1])
  end
  for at = first, last do all[#all + 1], allTimes[seqs[at]] = seqs[at], times[seqs[at]] end
  sortEntries(all, allTimes)
  return all, allTimes
end

local function endsBefore(key, time, seq)
  local last = call('ZRANGE', key, '-1', '-1', 'WITHSCORES')
  return #last == 0 or tonumber(last[2]) < time or (tonumber(last[2]) == time and seqOf(last[1]) < seq)
end

-- What overflows goes to new chunks (redis.T1). The last chunk leaves full ones behind, as most times are later than
-- those before; any other is split into parts with room in each.
local function add(name, bound, seqs, times, first, last)
  local key = chunkKey(name, bound)
  local kept = call('ZCARD', key)
  local total, size = kept + last - first + 1, CHUNK_TIMES
  if total <= size then return addTo(key, seqs, times, first, last) end
  if #boundsAfter(name, bound, 1) > 0 then size = math.ceil(total / math.ceil(total / (size * 3 / 4))) end
  local time = times[seqs[first]]
  if kept > size or not endsBefore(key, time, seqs[first]) then
    kept = math.min(size, call('ZCOUNT', key, '-inf', '(' .. digits(time)))
    seqs, times = mergeTail(key, kept, seqs, times, first, last)
    first, last = 1, #seqs
  end
  addTo(key, seqs, times, first, first + size - kept - 1)
  addChunks(name, seqs, times, first + size - kept, last, size)
end

-- Answers whether the chunk is empty now.
local function remove(name, bound, seqs, first, last)
  local key = chunkKey(name, bound)
  for at = first, last do arguments[at - first + 1] = member(seqs[at]) end
  call('ZREM', key, unpack(arguments, 1, last - first + 1))
  if call('EXISTS', key) == 1 then return false end
  if bound ~= FIRST then call('ZREM', G .. name, bound) end -- (redis.T2)
  return true
end

local NONE = {}

-- Writes what was gathered about one name: the serials that have `come` and are `gone`, with the `times` of both.
-- `isShort`: its directory is known to be empty. Answers the earliest time that came to the first chunk, if any (others
-- are later than what was there), and whether nothing is left.
local function writeTimes(name, come, gone, times, isShort)
  come, gone = come or NONE, gone or NONE
  local least, emptied = nil, false
  sortEntries(gone, times.gone)
  local last = #gone
  while last > 0 do
    local bound, first = chunkOf(name, gone, times.gone, last, isShort)
    emptied, last = remove(name, bound, gone, first, last), first - 1
  end
  sortEntries(come, times.come)
  last = #come
  while last > 0 do
    local bound, first = chunkOf(name, come, times.come, last, isShort)
    if bound == FIRST then least = times.come[come[1]] end
    add(name, bound, come, times.come, first, last)
    last = first - 1
  end
  return least, emptied and #come == 0 and (isShort or call('EXISTS', G .. name, chunkKey(name, FIRST)) == 0)
end
