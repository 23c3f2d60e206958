-- Times: serials in the order of (time, serial), in chunks that Redis keeps packed: some 20 bytes an entry where one
-- long sorted set takes a hundred. NAME is the directory: the lower bounds of all chunks but the first, as text.
-- Invariants:
--   redis.T1. A chunk has at most CHUNK_TIMES entries (Redis packs up to 128, and looks through all at each change): from
--       its own bound on, and before the next one's.
--   redis.T2. Every bound in the directory has a chunk that isn't empty; the first chunk, of bound FIRST, may be.
-- Times are whole numbers from 0 on.
local CHUNK_TIMES, BOUNDS_PAGE, PAST_FEW = 64, 16, 4
local FIRST = string.rep('0', 27)

-- Where an entry stands in the order.
local function boundOf(time, seq) return string.format('%016d%011d', time, seq) end

-- Serials of one width sort by age where times are equal.
local function member(seq) return struct.pack('>I5', seq) end
local function seqOf(text) return (struct.unpack('>I5', text)) end

-- A bound has a fixed width: no two names share a chunk.
local function chunkKey(name, bound) return G .. 'c:' .. bound .. name end

-- The bound of the chunk in which an entry at `bound` belongs. Cost: O(log chunks).
local function chunkAt(name, bound)
  return call('ZREVRANGEBYLEX', G .. name, '[' .. bound, '-', 'LIMIT', '0', '1')[1] or FIRST
end

-- The bounds that follow one.
local function boundsAfter(name, bound, limit)
  return call('ZRANGEBYLEX', G .. name, '(' .. bound, '+', 'LIMIT', '0', digits(limit))
end

-- The first `limit` entries behind (from, past) with time <= to, a score bound of Redis: members and times in turn, as
-- Redis tells them. Cost: O(limit), and one call a chunk.
local function readEntries(name, from, to, limit, past)
  local entries, least = {}, digits(math.ceil(from))
  -- Takes what is wanted of the first `most` entries of a chunk from `from` on; whether there was any, and whether the
  -- chunk may have more.
  local function read(bound, most)
    local part = call('ZRANGEBYSCORE', chunkKey(name, bound), least, to, 'WITHSCORES', 'LIMIT', '0', digits(most))
    local first = 1
    while part[first] and seqOf(part[first]) <= past and tonumber(part[first + 1]) == from do first = first + 2 end
    if first == 1 and #entries == 0 and most <= limit then
      entries = part
    else
      for at = first, math.min(#part, first - 1 + 2 * limit - #entries) do entries[#entries + 1] = part[at] end
    end
    return #part > 0, #part == 2 * most
  end

  local bound = from > 0 and chunkAt(name, boundOf(from, past + 1)) or FIRST
  if past < 0 then
    read(bound, limit)
  else
    -- Of those at `from` some, most often few and not more than a chunk has, may be `past`.
    local _, more = read(bound, limit + PAST_FEW)
    if more and #entries < 2 * limit then
      entries = {}
      read(bound, limit + CHUNK_TIMES)
    end
  end
  while #entries < 2 * limit do
    local bounds = boundsAfter(name, bound, BOUNDS_PAGE)
    for _, later in ipairs(bounds) do
      -- A later chunk has something in it (redis.T2): nothing of it means that all are beyond `to`.
      if #entries == 2 * limit or not read(later, limit - #entries / 2) then return entries end
      bound = later
    end
    if #bounds < BOUNDS_PAGE then return entries end
  end
  return entries
end

-- The same as two lists: serials, and times.
local function readTimes(name, from, to, limit, past)
  local entries, seqs, times = readEntries(name, from, to, limit, past), {}, {}
  for at = 1, #entries, 2 do
    seqs[#seqs + 1], times[#times + 1] = seqOf(entries[at]), tonumber(entries[at + 1])
  end
  return seqs, times
end
