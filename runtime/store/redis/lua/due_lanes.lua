-- Due lanes: the lanes without keys that may have something due in some shards, and '' if a lane with a key may.
-- ARGV[1]: packed {till, shards, most}. Answers how many of the shards it has dealt with, then the lanes. It stops after
-- `most` places; the caller asks again for the rest.
-- Cost: one call a shard, however many lanes have nothing due.
local till, shards, most = unpack(cmsgpack.unpack(ARGV[1]))
local answer, seen, seenPlaces, looked, bound = { 0 }, {}, {}, 0, format('%.17g', till)
for at, shard in ipairs(shards) do
  local places = call('ZRANGEBYSCORE', G .. 'v:' .. digits(shard), '-inf', bound)
  for n = 1, #places do
    local place = places[n]
    if not seenPlaces[place] then
      seenPlaces[place] = true
      local lane = string.sub(place, find(place, ':', 1, true) + 1)
      if not seen[lane] then answer[#answer + 1], seen[lane] = lane, true end
    end
  end
  answer[1], looked = at, looked + #places
  if looked >= most then
    -- Where most lanes have a backlog, naming all of them is cheaper than going on.
    if 2 * #answer < call('HLEN', G .. 'lanes') then return answer end
    answer = call('HKEYS', G .. 'lanes')
    answer[#answer + 1] = ''
    table.insert(answer, 1, #shards)
    return answer
  end
end
return answer
