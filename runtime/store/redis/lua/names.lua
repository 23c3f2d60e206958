-- Names: the ids for serials. ARGV[1]: packed lists, each with a bucket's number and remainders in it, as texts. Returns
-- one text: the ids in that order, separated by spaces; that of a deleted actor is empty.
local ids, size = {}, 0
for _, rests in ipairs(cmsgpack.unpack(ARGV[1])) do
  local found = call('HMGET', G .. 's:' .. rests[1], unpack(rests, 2))
  for at = 1, #found do ids[size + at] = found[at] or '' end
  size = size + #found
end
return table.concat(ids, ' ')
