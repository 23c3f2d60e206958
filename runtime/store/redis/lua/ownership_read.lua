-- Ownership, reads: all fences, or all sessions. ARGV: which of them, then the digests of the values that the caller
-- has. Those values are answered as false (runtime/store/digest_cache_driver.ts).
local known = {}
for at = 2, #ARGV do known[ARGV[at]] = true end

-- The digest of `text`, and `value` unless the caller has it. A server without sha1hex always sends the value.
local function unlessKnown(text, value)
  if not redis.sha1hex then return '', value end
  local digest = string.sub(redis.sha1hex(text), 1, 16)
  return digest, not known[digest] and value
end

if ARGV[1] == 'fences' then
  local all = call('HGETALL', G .. 'f')
  return { unlessKnown(table.concat(all), all) }
end
local all, listed, forgotten = call('HGETALL', G .. 'e'), {}, nowMs() - LISTED_MS
for at = 1, #all, 2 do
  local session = cmsgpack.unpack(all[at + 1])
  local boot, till, contact = session[1], session[2], session[3] or ''
  if till > forgotten then listed[#listed + 1] = { all[at], boot, tostring(till), unlessKnown(contact, contact) } end
end
return listed
