-- Keyed, reads. ARGV[1]: packed {what, visits, till, shards, its arguments}; `shards` is false for all. Answers false
-- while the set is being repaired: the caller asks again. Each read ends after about `visits` members.
local q = cmsgpack.unpack(ARGV[1])
local what, visits, till, shards = q[1], q[2], q[3], q[4]
-- What a seek costs, and an entry that is answered, in members; and the members of one call.
local SEEK_VISITS, ENTRY_VISITS, MEMBERS_MIN, MEMBERS_MAX = 4, 4, 4, 256
local sub, unpackPosition = string.sub, struct.unpack
if not isRepaired() then return false end

local mine = {}
for _, shard in ipairs(shards or {}) do mine[shard] = true end

local function membersIn(from, to, most)
  local members = call('ZRANGEBYLEX', KEYED, from, to, 'LIMIT', '0', digits(most))
  visits = visits - SEEK_VISITS - #members
  return members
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

-- Whether a lane has a due member in any shard, from this order of ranks on.
local function hasDue(name, order)
  local first = order <= 9 and membersIn('[' .. name .. '\0' .. string.char(order), '(' .. name .. '\1', 1)[1]
  if not first then return false end
  local own, wake = unpackPosition(POSITION, first, #name + 2)
  return wake <= till or hasDue(name, own + 1)
end

-- Reads many members at once while lanes are short, and skips the rest of a long one.
local function lanes(group, after, limit)
  local answer, name, most = { false }, after and sortable(after), math.min(MEMBERS_MAX, limit + 1)
  local start, behind = '[' .. sortable(group) .. '/', '(' .. sortable(group) .. '0'
  while visits > 0 do
    local members, seen, listed = membersIn(name and '[' .. name .. '\1' or start, behind, most), 0, nil
    for at, one in ipairs(members) do
      local own = sub(one, 1, -POSITION_BYTES - 2)
      if own ~= name then name, seen = own, seen + 1 end
      if own ~= listed then
        local order, wake, _, shard = unpackPosition(POSITION, one, #own + 2)
        if wake <= till and (not shards or mine[shard] or at == most) or at == most and hasDue(own, order + 1) then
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

-- Adds a lane's next entries to `found`; false if the visits run out before.
local function readLane(found, place, lane, rank, from, room)
  local name, most, order, least = sortable(lane), room, 9 - rank, 0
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
        if id and isStored(lane, own, wake, seq, shard) then
          found[#found + 1], room = format('%d %d %d %d ', place, 9 - own, wake, seq) .. id, room - 1
          if room == 0 then return true end
        else
          call('ZREM', KEYED, one)
        end
      end
    end
    if #members < most or order > 9 then return true end
  end
  return false
end

-- `asked`: lane, rank and time from which on, and limit of each lane. Answers how many lanes it has read, and one text
-- with place (from 0), rank, time, serial and id of each of their entries.
local function entries(asked)
  local found, size, done = {}, 0, 0
  while asked[4 * done + 1] and readLane(found, done, unpack(asked, 4 * done + 1, 4 * done + 4)) do
    size, done = #found, done + 1
  end
  return { done, table.concat(found, ' ', 1, size) }
end

return ({ groups = groups, lanes = lanes, entries = entries })[what](q[5], q[6], q[7])
