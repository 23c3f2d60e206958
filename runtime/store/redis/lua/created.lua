-- Created: the earliest and the latest creation time in each CHUNK of serials, so that a search by time passes over
-- whole chunks. A chunk is listed once no more actors can join it, and only if all its inserts were noted: nodes of
-- earlier versions note none. Chunks that are not listed are searched actor by actor.

-- Unlists a chunk if it has no actor left.
local function forgetIfEmpty(chunk)
  for bucket = chunk * CHUNK / BUCKET, (chunk + 1) * CHUNK / BUCKET - 1 do
    if call('EXISTS', G .. 's:' .. digits(bucket)) == 1 then return end
  end
  call('HDEL', G .. 'w', digits(chunk))
end

-- Gives a function that notes an insert after the serial `last`, and one that writes the notes, after the ids.
local function creationNotes(last)
  local chunk, earliest, latest, closed = math.floor(last / CHUNK), nil, nil, nil
  local function note(seq, created)
    if not closed then
      closed = {}
      local noted, from, to = cmsgpack.unpack(call('HGET', G .. 'w', 'open') or '')
      if noted == last then earliest, latest = from, to end
    end
    last = seq
    if seq >= (chunk + 1) * CHUNK then
      closed[chunk] = earliest and cmsgpack.pack(earliest, latest)
      chunk, earliest, latest = math.floor(seq / CHUNK), created, created
    elseif earliest then
      if created < earliest then earliest = created elseif created > latest then latest = created end
    end
  end
  local function write()
    if not earliest then return end
    call('HSET', G .. 'w', 'open', cmsgpack.pack(last, earliest, latest))
    for number, times in pairs(closed) do
      call('HSET', G .. 'w', digits(number), times)
      forgetIfEmpty(number)
    end
  end
  return note, write
end
