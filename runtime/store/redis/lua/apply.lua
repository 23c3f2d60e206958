-- Apply: one batch of writes, each on its own (store.S1 to store.S6), what a transition carries with it (store.S8).
-- ARGV[1]: packed {shapes, ids, fields, whether a write needs room, the shards of fenced writes as texts}. `fields` has
-- FIELDS values for each id, in one list because every table costs; codec.ts has their order. A write names its shape
-- by its place. ARGV[2]: 1 if a WAIT follows.
-- Answers the highest serial, then three numbers for each write that was not applied: its place, why, and a detail.
-- Cost: one call reads all records and one writes them; then those of the index.
local EXISTS, FENCED, CONFLICT, MISSING = 2, 3, 4, 5
local FIELDS = 10
local BODY_INLINE_MAX = 1024
-- A shape gets a number when a batch brings it so often; of rarer ones one in SHAPE_CHANCE does.
local SHAPE_USES_MIN, SHAPE_CHANCE = 8, 16
local pack, packHeader, unpackHeader, sub = cmsgpack.pack, struct.pack, struct.unpack, string.sub
-- In MessagePack: the beginning of a list of six values, and false.
local SIX_VALUES, BODY_APART = '\150', '\194'
local shapes, ids, fields, needsRoom, fenced = unpack(cmsgpack.unpack(ARGV[1]))

local ACTOR, keys = G .. 'a:', {}
for at = 1, #ids do keys[at] = ACTOR .. ids[at] end
keys[#ids + 1], keys[#ids + 2] = G .. 'oseq', G .. 'seq'
local found = call('MGET', unpack(keys))
local last = tonumber(found[#keys] or 0)
local first = last
local noteCreation, writeCreations = creationNotes(last)
-- The records that this batch has made, by key; the arguments that will store them, and their ids by bucket.
local written, records, size, names = {}, {}, 0, {}

-- The keys of those whose entries in the index are still to be written.
local unindexed = {}

local function writeRecords()
  if size > 0 then call('MSET', unpack(records, 1, size)) end
  size = 0
end

-- Stores a record. Bodies are copied as seldom as possible, because Lua hashes every text that it makes.
local function put(key, record)
  written[key], records[size + 1], records[size + 2] = record, key, record
  size, unindexed[key] = size + 2, true
  if size >= ARGUMENTS_MAX then writeRecords() end
end

local epochs = {}
if #fenced > 0 then
  -- Shards that were acquired together have the same fence.
  local byFence = { [false] = 0 }
  for at, fence in ipairs(call('HMGET', G .. 'f', unpack(fenced))) do
    byFence[fence] = byFence[fence] or select(2, cmsgpack.unpack_one(fence, 1))
    epochs[tonumber(fenced[at])] = byFence[fence]
  end
end

-- The shapes of the batch for actors of one kind, by place: their packed `texts`, the `numbers` of those that have one,
-- and those that were `used`.
local function lookUpShapes(kind)
  local texts, numbers = {}, {}
  for at = 1, #shapes do
    local given = shapes[at]
    texts[at] = pack({ given[1], given[2], given[3], given[4], kind })
  end
  for from = 1, #texts, ARGUMENTS_MAX do
    local part = call('HMGET', G .. 'ki', unpack(texts, from, math.min(#texts, from + ARGUMENTS_MAX - 1)))
    for at = 1, #part do numbers[from + at - 1] = part[at] end
  end
  return { texts = texts, numbers = numbers, used = {} }
end

local shapesByKind = {}

-- A shape of the batch for actors of one kind; its number, or false when it is too rare to have one; and what their
-- records keep of it, packed: that number, or the shape itself.
local function shapeFor(kind, place, seq)
  local known = shapesByKind[kind] or lookUpShapes(kind)
  local shape = known.used[place]
  if not shape then
    local given, text, number = shapes[place], known.texts[place], known.numbers[place]
    if not number and (given[5] >= SHAPE_USES_MIN or seq % SHAPE_CHANCE == 0) then
      number = call('INCR', G .. 'kseq')
      call('HSET', G .. 'ki', text, number)
      call('HSET', G .. 'k', number, text)
    end
    number = number and tonumber(number)
    -- With room for PLACE and HAS_KEY.
    shape = { given[1], given[2], given[3], given[4], kind, false, false, number, number and pack(number) or text }
    shapesByKind[kind], known.used[place] = known, shape
  end
  return shape, shape[8], shape[9]
end

-- What a record keeps of a body, packed, in two parts. A long one is stored apart.
local function keepBody(id, body)
  local bytes = #body
  if bytes > BODY_INLINE_MAX then
    call('SET', G .. 'b:' .. id, body)
    return BODY_APART, ''
  end
  if bytes < 256 then return pack(body), '' end
  return string.char(0xda, (bytes - bytes % 256) / 256, bytes % 256), body
end

-- `least`: the lowest serial that it may get; or a list of that, its first version, and the epoch that it needs.
local function insert(id, key, record, shard, head, wake, expire, place, kind, created, body, least)
  local version, epoch = 1, false
  if type(least) == 'table' then least, version, epoch = least[1], least[2], least[3] end
  if epoch and epochs[shard] ~= epoch then return FENCED, epochs[shard] end
  if record then return EXISTS end
  local seq = least > last and least or last + 1
  local shape, keep, packed = shapeFor(kind, place, seq)
  last = seq
  noteCreation(seq, created)
  local opening, text = keepBody(id, body)
  local values = pack(version, wake >= 0 and wake - created, expire)
  put(key, packHeader(HEADER, seq, created, shard) .. SIX_VALUES .. values .. packed .. pack(head) .. opening .. text)
  useShape(keep, 1)
  local bucket = of(names, seq - seq % BUCKET)
  local named = #bucket
  bucket[named + 1] = digits(seq % BUCKET)
  bucket[named + 2] = id
  setShape(seq, ABSENT, shape)
  setDue(shard, wake, shape, seq, 'come')
  setExpiry(seq, expire, 'come')
end

local function addLines(id, stream, lines, linesMax)
  local key, kept = G .. 'j:' .. id .. ':' .. stream, 0
  for at = 1, #lines, ARGUMENTS_MAX do
    kept = call('RPUSH', key, unpack(lines, at, math.min(#lines, at + ARGUMENTS_MAX - 1)))
  end
  if kept > linesMax then call('LTRIM', key, -linesMax, -1) end
  call('HINCRBY', G .. 'n:' .. id, stream, digits(#lines))
end

-- What goes with a transition that is applied. Takes and returns what its record keeps of the body.
local function carry(id, inline, body, newIds, newFields, stream, lines, linesMax, dropped)
  if body then
    local opening, text = keepBody(id, body)
    inline = opening .. text
    if inline ~= BODY_APART then call('DEL', G .. 'b:' .. id) end
  end
  for at, newId in ipairs(newIds) do
    local key = ACTOR .. newId
    insert(newId, key, written[key] or call('GET', key), unpack(newFields, (at - 1) * FIELDS + 2, at * FIELDS))
  end
  if stream then addLines(id, stream, lines, linesMax) end
  for _, name in ipairs(dropped) do
    call('DEL', G .. 'j:' .. id .. ':' .. name)
    call('HDEL', G .. 'n:' .. id, name)
  end
  return inline
end

-- The serial of an actor whose record doesn't tell it. Cost: O(actors).
local function serialByName(id)
  for bucket = math.floor(last / BUCKET), 0, -1 do
    local named = call('HGETALL', G .. 's:' .. digits(bucket))
    for at = 1, #named, 2 do
      if named[at + 1] == id then return bucket * BUCKET + named[at] end
    end
  end
end

-- A record that is damaged before its head has lost its kind, so a write to its stand-in can only delete it. That is
-- what a write that expires at once asks for; any other learns that the record is gone.
local function dropDamaged(id, expected, expire)
  if expected ~= 0 then return CONFLICT, 0 end
  if call('EXISTS', ACTOR .. id) == 0 then return MISSING end
  deleteActor(id, serialByName(id))
  if expire ~= 0 then return MISSING end
end

local function transition(id, key, record, shard, head, wake, expire, place, epoch, expected, carried, skipped)
  if epochs[shard] ~= epoch then return FENCED, epochs[shard] end
  if not record then return MISSING end
  local behind, version, after, expired, kept = valuesOf(record, 5)
  local inline = behind and behind > 0 and sub(record, behind + 1) or BODY_APART
  if not behind then behind, version, after, expired, kept = valuesOf(record, 4) end
  if not behind then return dropDamaged(id, expected, expire) end
  if version ~= expected then return CONFLICT, version end
  local seq, created = unpackHeader(HEADER, record)
  if unindexed[key] then
    writeRecords()
    writeEntries()
    unindexed = {}
  end
  local before, woke = shapeOf(kept), after and created + after or -1
  local shape, keep, packed = shapeFor(before[5], place, seq)
  if keep ~= kept then
    setShape(seq, before, shape)
    useShape(kept, -1)
    useShape(keep, 1)
  end
  if wake ~= woke or shape[1] ~= before[1] or shape[2] ~= before[2] then
    setDue(shard, woke, before, seq, 'gone')
    setDue(shard, wake, shape, seq, 'come')
  end
  if expire ~= expired then
    setExpiry(seq, expired, 'gone')
    setExpiry(seq, expire, 'come')
  end
  if carried then inline = carry(id, inline, unpack(carried)) end
  local values = pack(version + 1 + skipped, wake >= 0 and wake - created, expire)
  put(key, sub(record, 1, HEADER_BYTES) .. SIX_VALUES .. values .. packed .. pack(head) .. inline)
end

local function append(id, _, record, shard, epoch, stream, lines, linesMax)
  if epochs[shard] ~= epoch then return FENCED, epochs[shard] end
  if not record then return MISSING end
  addLines(id, stream, lines, linesMax)
end

if not needsRoom then letIn() end
local isUndecided = needsRoom
local kinds, answers = { insert, transition, append }, { 0 }
for at = 1, #ids do
  local key, from = keys[at], (at - 1) * FIELDS + 1
  -- A transition may begin by deleting something, which would let the whole batch in.
  if isUndecided and kinds[fields[from]] == transition then
    refuseIfFull()
    isUndecided = false
  end
  local why, detail = kinds[fields[from]](ids[at], key, written[key] or found[at], unpack(fields, from + 1, at * FIELDS))
  if why then
    local told = #answers
    answers[told + 1], answers[told + 2], answers[told + 3] = at - 1, why, detail or 0
  end
end
writeRecords()
if last > first then
  local known = tonumber(found[#ids + 1] or 0)
  call('MSET', G .. 'seq', digits(last), G .. 'oseq', digits(known == first and last or known)) -- (redis.K1)
end
for from, bucket in pairs(names) do call('HSET', G .. 's:' .. digits(from / BUCKET), unpack(bucket)) end
writeCreations()
writeIndex()
if ARGV[2] == '1' and #answers == 1 + 3 * #ids then -- (redis.RC3)
  letIn()
  call('SET', KEYS[2], '')
  call('DEL', KEYS[2])
end
answers[1] = last
return answers
