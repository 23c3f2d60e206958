-- Find: one page of a search. ARGV: packed {kind, labels, from, to, newest, limit, after, visits, anyOf, text, bytes,
-- indexOnly}; from, to and after are -1 for none; of `anyOf` one label suffices, empty: none is asked for. Answers the
-- serial it has dealt with (-1: the end), the bytes it has read, then id, record, body and shape of each found.
-- Cost: bounded by `visits`, in actors looked at and sets of labels compared, a look or two for each label, and `bytes`.
local q = cmsgpack.unpack(ARGV[1])
local kind, labels, from, to, newest, limit, after, visits, anyOf, text, bytes, indexOnly = unpack(q, 1, 12)

local function sizeOf(name) return call('ZCARD', G .. 'd:' .. name) end

-- What every actor must carry, and which of that the fewest chunks have.
local common, rarest, fewest = {}, kind .. '\n', math.huge
for at, label in ipairs(labels) do
  common[at] = kind .. '\n' .. label
  local size = sizeOf(common[at])
  if size < fewest then rarest, fewest = common[at], size end
end

-- A way is a search along the chunks that a directory names, for actors that carry all labels of one of its lists. A label
-- of `anyOf` that fewer chunks have than the rarest of the others has a way of its own; the rest share one.
local ways, shared, wanted = {}, {}, {}
for _, label in ipairs(anyOf) do
  local name = kind .. '\n' .. label
  local names = { name, unpack(common) }
  wanted[label] = true
  if #common == 0 or sizeOf(name) < fewest then
    ways[#ways + 1] = { dir = name, lists = { names } }
  else
    shared[#shared + 1] = names
  end
end
if #anyOf == 0 then shared[1] = #common > 0 and common or { rarest } end
if #shared > 0 then ways[#ways + 1] = { dir = rarest, lists = shared } end

local AHEAD = math.max(1, math.floor(64 / #ways))
local start = newest and '+inf' or '-inf'
if after >= 0 then start = math.floor(after / CHUNK) end

-- The next chunk of a way; nil when there is none.
local function nextOf(way)
  way.at = (way.at or 0) + 1
  if not way.chunks or way.at > #way.chunks and #way.chunks == AHEAD then
    local behind = way.chunks and '(' .. way.chunks[#way.chunks] or start
    local range = newest and 'ZREVRANGEBYSCORE' or 'ZRANGEBYSCORE'
    way.chunks = call(range, G .. 'd:' .. way.dir, behind, newest and '-inf' or '+inf', 'LIMIT', 0, AHEAD)
    way.at = 1
  end
  return tonumber(way.chunks[way.at])
end

-- The ways by the chunk that each has come to, and these chunks, the nearest last.
local waysAt, ahead = {}, {}

local function isFarther(one, other)
  if newest then return one < other end
  return one > other
end

-- Has a way go on; `place`: to keep the chunks in order.
local function go(way, place)
  local chunk = nextOf(way)
  if not chunk then return end
  if waysAt[chunk] then
    table.insert(waysAt[chunk], way)
    return
  end
  waysAt[chunk] = { way }
  local at = #ahead + 1
  while place and at > 1 and isFarther(chunk, ahead[at - 1]) do at = at - 1 end
  table.insert(ahead, at, chunk)
end

for _, way in ipairs(ways) do go(way, false) end
table.sort(ahead, isFarther)

local found = { -1, 0 }
local got = 0

local function carriersOf(names, chunk)
  visits = visits - 1
  local keys = {}
  for at, name in ipairs(names) do keys[at] = G .. 'p:' .. name .. ':' .. chunk end
  return call('SINTER', unpack(keys))
end

-- The actors of a chunk that may be meant, in order: those of every list, or, where they are fewer than lists, those that
-- carry the labels which all lists have.
local function restsOf(chunk, here)
  local lists, rests, seen = {}, {}, {}
  for _, way in ipairs(here) do
    for _, names in ipairs(way.lists) do lists[#lists + 1] = names end
  end
  local all = #lists > 1 and #common > 0 and carriersOf(common, chunk)
  local found = all and #all <= #lists and { all } or {}
  if #found == 0 then
    for at, names in ipairs(lists) do found[at] = carriersOf(names, chunk) end
  end
  for _, carriers in ipairs(found) do
    for _, rest in ipairs(carriers) do
      if not seen[rest] then rests[#rests + 1] = tonumber(rest) end
      seen[rest] = true
    end
  end
  table.sort(rests, newest and function(a, b) return a > b end or nil)
  return rests
end

local function isWanted(shape)
  if #anyOf == 0 then return true end
  for _, label in ipairs(shapeOf(shape)[4]) do
    if wanted[label] then return true end
  end
  return false
end

-- An empty text is not asked for. Long actors count as several visits.
local function hasText(id, packed, body)
  if text == '' then return true end
  local whole = id .. packed .. (body or '')
  visits = visits - 1 - math.floor(#whole / 1024)
  return string.find(string.lower(whole), text, 1, true) ~= nil
end

-- Whether all actors of a chunk are known to be too early or too late (created.lua).
local function isOutOfTime(chunk)
  local times = (from >= 0 or to >= 0) and call('HGET', G .. 'w', chunk)
  if not times then return false end
  local earliest, latest = cmsgpack.unpack(times)
  return latest < from or (to >= 0 and earliest >= to)
end

-- The id, record, creation time and shape of an actor. A record that is damaged before its head leaves its serial in
-- the index when it is deleted; until then, searches for whole records get a stand-in.
local function actorAt(seq)
  local id = idOf(seq)
  local packed = id and (indexOnly and indexOf(id) or call('GET', G .. 'a:' .. id))
  if not packed then return end
  local record, _, created = recordFrom(packed)
  if record then return id, packed, created, record[4] end
  if indexOnly then return end
  packed = standIn(seq, kind)
  return id, packed, 0, recordFrom(packed)[4]
end

-- Looks at the actors of one chunk in order; true when the page is full.
local function look(chunk, here)
  local rests = restsOf(chunk, here)
  visits = math.max(1, visits)
  for _, rest in ipairs(rests) do
    local seq = chunk * CHUNK + rest
    if after < 0 or (newest and seq < after) or (not newest and seq > after) then
      if got == limit or visits <= 0 or found[2] >= bytes then return true end
      visits = visits - 1
      local id, packed, created, shape = actorAt(seq)
      local inTime = id and (from < 0 or created >= from) and (to < 0 or created < to)
      local isMeant = inTime and isWanted(shape)
      local body = isMeant and not indexOnly and call('GET', G .. 'b:' .. id)
      found[2] = found[2] + #(packed or '') + #(body or '')
      if isMeant and hasText(id, packed, body) then
        got = got + 1
        found[#found + 1] = id
        found[#found + 1] = packed
        found[#found + 1] = body
        found[#found + 1] = shapeText(shape)
      end
      found[1] = seq
    end
  end
end

while #ahead > 0 do
  local chunk = table.remove(ahead)
  local here = waysAt[chunk]
  if isOutOfTime(chunk) then
    visits = visits - 1
  elseif look(chunk, here) then
    return found
  end
  if visits <= 0 then
    found[1] = newest and chunk * CHUNK or chunk * CHUNK + CHUNK - 1
    return found
  end
  visits = visits - #here + 1
  for _, way in ipairs(here) do go(way, true) end
end
found[1] = -1
return found
