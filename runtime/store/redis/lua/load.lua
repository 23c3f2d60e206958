-- Load: the records of the ids from ARGV[3] on, each followed by its body and its shape where those are kept apart.
-- Stops after the record that brings it to ARGV[1] bytes. ARGV[2] is 1 for records without heads and bodies.
local found, bytes, indexOnly = {}, tonumber(ARGV[1]), ARGV[2] == '1'
for at = 3, #ARGV do
  local id = ARGV[at]
  local packed, body = false, false
  if indexOnly then
    packed = indexOf(id)
  else
    packed = call('GET', G .. 'a:' .. id)
    body = packed and call('GET', G .. 'b:' .. id)
  end
  local record = packed and recordFrom(packed)
  found[#found + 1] = record and packed or packed and standIn(0, '')
  found[#found + 1] = body
  found[#found + 1] = record and shapeText(record[4]) or false
  bytes = bytes - #(packed or '') - #(body or '')
  if bytes <= 0 then break end
end
return found
