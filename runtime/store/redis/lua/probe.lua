-- Probe: finds out whether the server runs scripts as the store needs it. Writes nothing. Fails if scripts may not use
-- keys that they haven't declared; answers 0 if a record doesn't come back as it was packed, and 1 if all is well.
call('EXISTS', G .. 'seq')
local serial, time, head = 2 ^ 39 + 1, 2 ^ 47 + 1, 'a\0\255'
local shape = { 'lane', -1, 'tally', {}, 'kind' }
local packed = struct.pack(HEADER, serial, time, 65535) .. cmsgpack.pack({ 1, false, time, shape, head, '' })
local record, seq, created, shard = recordFrom(packed)
if not record then return 0 end
local _, version, wake, expire, _, text = cmsgpack.unpack_limit(packed, 5, HEADER_BYTES + 1)
local isSame = seq == serial and created == time and shard == 65535 and record[4][2] == -1 and text == head
return isSame and version == 1 and wake == false and expire == time and 1 or 0
