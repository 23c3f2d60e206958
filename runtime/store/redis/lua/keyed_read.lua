-- Keyed, reads. ARGV[1]: packed {what, visits, till, shards, its arguments}; `shards` is false for all. Answers false
-- while the set is being repaired: the caller asks again. Each read ends after about `visits` members.
local q = cmsgpack.unpack(ARGV[1])
local what, visits, till, shards = q[1], q[2], q[3], q[4]
-- What a seek costs, and an entry that is answered, in members; and the members of one call.
local SEEK_VISITS, ENTRY_VISITS, MEMBERS_MIN, MEMBERS_MAX = 4, 4, 4, 256
local UNESCAPED = { ['\1\1'] = '\0', ['\1\2'] = '\1' }
local sub, unpackPosition = string.sub, struct.unpack
if not isRepaired() then return false end

local mine = {}
for _, shard in ipairs(shards or {}) do mine[shard] = true end

local function membersIn(from, to, most)
  local members = call('ZRANGEBYLEX', KEYED, from, to, 'LIMIT', '0', digits(most))
  visits = visits - SEEK_VISITS - #members
  return members
end

local function laneOf(name)
  return find(name, '\1', 1, true) and string.gsub(name, '\1.', UNESCAPED) or name
end

-- The groups behind `after`. Like `lanes`, it answers the last name that it has passed, false at the end, and the names.
local function groups(after, limit)
  local answer, name = { false }, after and sortable(after)
  while #answer <= limit and visits > 0 do
    local first = membersIn(name and '[' .. name .. '0' or '-', '+', 1)[1]
    if not first then return answer end
    name = string.match(first, '^[^/]*/[^/]*')
    answer[#answer + 1] = laneOf(name)
  end
  answer[1] = laneOf(name)
  return answer
end

-- Reads many members at once while lanes are short, and skips the rest of a long one, which may be due.
local function lanes(group, after, limit)
  local answer, name, most = { false }, after and sortable(after), math.min(MEMBERS_MAX, limit + 1)
  local start, behind = '[' .. sortable(group) .. '/', '(' .. sortable(group) .. '0'
  while visits > 0 do
    local members, seen, listed = membersIn(name and '[' .. name .. '\1' or start, behind, most), 0, nil
    for at, one in ipairs(members) do
      local own = sub(one, 1, -POSITION_BYTES - 2)
      if own ~= name then name, seen = own, seen + 1 end
      if own ~= listed then
        local _, wake, _, shard = unpackPosition(POSITION, one, #own + 2)
        if at == most or wake <= till and (not shards or mine[shard]) then
          answer[#answer + 1], listed = laneOf(own), own
          if #answer > limit then break end
        end
      end
    end
    if #answer > limit then break end
    if #members < most then return answer end
    most = seen * MEMBERS_MIN > most and math.min(MEMBERS_MAX, 2 * most) or math.max(MEMBERS_MIN, seen)
  end
  answer[1] = laneOf(name)
  return answer
end

-- Whether the shard's due index, which every version keeps, has this entry.
local function isStored(name, wake, seq)
  local time = call('ZSCORE', chunkKey(name, FIRST), member(seq)) or
    call('ZSCORE', chunkKey(name, chunkAt(name, boundOf(wake, seq))), member(seq))
  return time and tonumber(time) == wake
end

-- Adds a lane's next entries to `found`. If the visits run out, returns the rank, time and serial to go on from.
local function readLane(found, place, lane, rank, from, least, room)
  local name, most, order = sortable(lane), room, 9 - rank
  while visits > 0 do
    most = math.min(MEMBERS_MAX, shards and 2 * most or most)
    local members = membersIn('[' .. name .. '\0' .. struct.pack(POSITION, order, from, least, 0), '(' .. name .. '\1', most)
    for _, one in ipairs(members) do
      local own, wake, seq, shard = unpackPosition(POSITION, one, #name + 2)
      order, from, least = own, wake, seq + 1
      if wake > till then
        order, from, least = own + 1, 0, 0
      elseif not shards or mine[shard] then
        visits = visits - ENTRY_VISITS
        local id = call('HGET', G .. 's:' .. digits((seq - seq % BUCKET) / BUCKET), digits(seq % BUCKET))
        if id and isStored('u:' .. digits(shard) .. ':' .. digits(9 - own) .. ':' .. lane, wake, seq) then
          found[#found + 1], room = format('%d %d %d %d ', place, 9 - own, wake, seq) .. id, room - 1
          if room == 0 then return end
        else
          call('ZREM', KEYED, one)
        end
      end
    end
    if #members < most or order > 9 then return end
  end
  return 9 - order, from, least
end

-- `asked`: lane, rank, time and serial from which on, and limit of each lane. Answers one text with place (from 0), rank,
-- time, serial and id of each entry; how many lanes are done; and from where the next one goes on, if any.
local function entries(asked)
  local found = {}
  for place = 0, #asked / 5 - 1 do
    local rank, from, least = readLane(found, place, unpack(asked, 5 * place + 1, 5 * place + 5))
    if rank then return { table.concat(found, ' '), place, rank, from, least } end
  end
  return { table.concat(found, ' '), #asked / 5 }
end

return ({ groups = groups, lanes = lanes, entries = entries })[what](q[5], q[6], q[7])
