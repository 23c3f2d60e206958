-- Load: the records of some ids. ARGV[1]: packed {ids, bytes, whether heads and bodies are left out, false or a label
-- with which they are}. Stops after the record that brings it to so many bytes.
-- Answers three lists: the records, false where there is none; the place (from 0) and text of each body that is kept
-- apart; the number and text of each shape that is.
local ids, bytes, indexOnly, largeLabel = unpack(cmsgpack.unpack(ARGV[1]))
-- The last byte of a record whose body is kept apart; no text ends with it.
local BODY_APART = 0xc2
local ACTOR, records, bodies, shapes = G .. 'a:', {}, {}, {}

local function isLarge(id)
  local record = recordOf(id)
  for _, label in ipairs(record and shapeOf(record[4])[4] or {}) do
    if label == largeLabel then return true end
  end
end

for at, id in ipairs(ids) do
  local packed
  if indexOnly or largeLabel and isLarge(id) then packed = indexOf(id) else packed = call('GET', ACTOR .. id) end
  if packed and not valuesOf(packed, 4) then packed = standIn(0, '') end
  local body = packed and string.byte(packed, -1) == BODY_APART and call('GET', G .. 'b:' .. id)
  if body then bodies[#bodies + 1], bodies[#bodies + 2] = at - 1, body end
  records[at] = packed
  bytes = bytes - #(packed or '') - #(body or '')
  if bytes <= 0 then break end
end
for shape in pairs(wholeShapes) do
  local text = shapeText(shape)
  if text then shapes[#shapes + 1], shapes[#shapes + 2] = shape, text end
end
return { records, bodies, shapes }
