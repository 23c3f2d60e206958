-- Sweep: deletes up to ARGV[2] actors that expire at or before ARGV[1], with all that belongs to them; tells how many.
letIn()
sweepKeyed()
local expired, times = readTimes('x', 0, ARGV[1], tonumber(ARGV[2]), -1)
local chunks = {}
for at, seq in ipairs(expired) do
  local id = idOf(seq)
  local record, _, created, shard = recordOf(id)
  setExpiry(seq, times[at], 'gone')
  if record then
    local shape = shapeOf(record[4])
    setShape(seq, shape, ABSENT)
    setDue(shard, wakeOf(record, created), shape, seq, 'gone')
    useShape(record[4], -1)
  end
  if id then deleteActor(id, seq) end
  chunks[math.floor(seq / CHUNK)] = true
end
for chunk in pairs(chunks) do forgetIfEmpty(chunk) end
writeIndex()
return #expired
