-- Prelude: how a storage group is laid out, shared by all scripts. KEYS[1] is the group's prefix, `{o0}`; neither it nor
-- KEYS[2] ever exists (redis.RS5 in calls.ts).
--
--   a:ID      an actor: seq, created and shard in HEADER's bytes, then packed {version, wake, expire, shape, head,
--             body}; wake is counted from created, false for never; expire is -1 for never; a long body is in b:ID
--             and false here
--   k         shapes, packed {lane, rank, tally, labels, kind}, by number: what many actors have in common is kept
--             once; a record holds the number, or a rare shape itself; ki  numbers by shape, kn  how many records
--             have each
--   seq       the last serial number given; s:N  the ids of serials N*128 and on, by remainder (small hashes)
--   p:LABEL:N serials N*512 and on that carry a label, by remainder (sets of small numbers: 2 bytes each)
--   d:LABEL   the numbers N of these sets; a label is KIND, a line feed, and its text (empty: every actor)
--   w         by N, when the actors with serials N*512 and on were created: created.lua
--   l         the LABELs whose text begins with #, sorted: those that can be counted
--   u:SHARD:RANK:LANE  the due index: serials by wake time, in chunks; u:SHARD:0:  those of lanes with keys, of which
--             there may be very many, once more together; v:SHARD  the RANK:LANEs without keys, and that `0:`, by a
--             time at or before the first; x  serials by the time they expire, in chunks; c:BOUND… is such a chunk:
--             times.lua
--   lanes, r:LANE      how many due actors each lane without a key, and each rank of any lane, has; keyed  the lanes
--             with keys
--   o         the due index of lanes with keys, by lane: keyed.lua; oseq, od, oe, os  how far it is complete:
--             keyed_repair.lua
--   t:KIND    how many actors each tally has
--   j:ID:STREAM  the lines of a journal; n:ID  by stream, how many there ever were
--   f         fences by shard, e  sessions by node, birth  what the store was born with
local G = KEYS[1]
local call, type, pcall, unpack, next, find = redis.call, type, pcall, unpack, next, string.find
-- Well below the number of values that Lua passes to a function.
local ARGUMENTS_MAX = 4000
-- How long a session is listed after it has lapsed, ms.
local LISTED_MS = 600000
local CHUNK, BUCKET = 512, 128
local HEADER, HEADER_BYTES = '>I5I6I2', 13

local function nowMs()
  local t = call('TIME')
  return t[1] * 1000 + math.floor(t[2] / 1000)
end

-- Lets what follows write though memory is full (store.S9): Redis stops no script that has written, and this needs no
-- room.
local function letIn() call('DEL', KEYS[2]) end
-- Ends a script that has not written yet if memory is full. It changes nothing, because the key is absent.
local function refuseIfFull() call('SET', KEYS[2], '', 'XX') end

-- A whole number as text. Lua and Redis would format it as a float, which takes several times as long.
local format, formatted = string.format, { [0] = '0', [1] = '1', [-1] = '-1' }
local function digits(number)
  local text = formatted[number]
  if not text then
    text = format('%d', number)
    formatted[number] = text
  end
  return text
end

-- Whether a lane is one of many that its line has, each for a key.
local function hasKey(lane)
  local slash = find(lane, '/', 1, true)
  return slash ~= nil and find(lane, '/', slash + 1, true) ~= nil
end

local function idOf(seq)
  return call('HGET', G .. 's:' .. math.floor(seq / BUCKET), seq % BUCKET)
end

-- When an actor wakes; -1 for never. Its record holds how long after its creation: most often nothing, in one byte.
local function wakeOf(record, created) return record[2] and created + record[2] or -1 end

local shapeTexts, shapesRead = {}, {}

-- The packed shape with a number; false for a shape that the record holds itself.
local function shapeText(shape)
  if type(shape) ~= 'number' then return false end
  if not shapeTexts[shape] then shapeTexts[shape] = call('HGET', G .. 'k', digits(shape)) end
  return shapeTexts[shape]
end

local function shapeOf(shape)
  if type(shape) ~= 'number' then return shape end
  if not shapesRead[shape] then shapesRead[shape] = cmsgpack.unpack(shapeText(shape)) end
  return shapesRead[shape]
end

local wholeShapes = {}

local function isShape(kept)
  if wholeShapes[kept] then return true end
  local isRead, shape = pcall(shapeOf, kept)
  local isWhole = isRead and type(shape) == 'table' and type(shape[1]) == 'string' and
    type(shape[2]) == 'number' and type(shape[3]) == 'string' and type(shape[4]) == 'table' and type(shape[5]) == 'string'
  if isWhole then wholeShapes[kept] = true end
  return isWhole
end

local unpackLimit = cmsgpack.unpack_limit

-- The offset behind the first `count` values of a record, at least 4, then its version, wake, expire and shape; nil if
-- it is damaged before that offset.
local function valuesOf(packed, count)
  -- From behind the first byte of the list.
  local isRead, behind, version, after, expire, kept = pcall(unpackLimit, packed, count, HEADER_BYTES + 1)
  local isWhole = isRead and type(version) == 'number' and (after == false or type(after) == 'number') and
    type(expire) == 'number' and kept and isShape(kept)
  if isWhole then return behind, version, after, expire, kept end
end

-- A record's {version, wake, expire, shape}, its header's parts, and the offset of its head; nil if it is damaged before
-- its head.
local function recordFrom(packed)
  local behind, version, after, expire, kept = valuesOf(packed, 4)
  if not behind then return nil end
  local seq, created, shard = struct.unpack(HEADER, packed)
  return { version, after, expire, kept }, seq, created, shard, behind
end

-- What is answered for a record that is damaged before its head: version 0, and nothing that can be decoded.
local function standIn(seq, kind)
  return struct.pack(HEADER, seq, 0, 0) .. cmsgpack.pack({ 0, false, -1, { '', 0, '', {}, kind }, '', '' })
end

-- A record with an empty head and body, or all of one that is damaged before them; false if there is none. Only its
-- beginning is read, unless its shape is long.
local function indexOf(id)
  local key = G .. 'a:' .. id
  local start = call('GETRANGE', key, '0', '2047')
  if start == '' then return call('GET', key) end
  local behind = select(5, recordFrom(start))
  if not behind or behind < 0 or behind > #start then
    start = call('GET', key)
    behind = select(5, recordFrom(start))
  end
  return behind and string.sub(start, 1, behind) .. '\160\160' or start
end

local function recordOf(id)
  local packed = id and indexOf(id)
  if packed then return recordFrom(packed) end
end
