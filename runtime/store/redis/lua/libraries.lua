-- Libraries: the functions of `struct` and `cmsgpack` that the scripts use beside cmsgpack.pack and cmsgpack.unpack, in
-- plain Lua, for servers that lack them. Upstash, for one, doesn't say that it has them. Redis uses its own.
local hasStruct, struct = pcall(function() return struct.pack and struct end)
if not (hasStruct and struct) then
  -- Only for big-endian unsigned numbers, as in '>I5I2'.
  struct = {}

  function struct.pack(format, ...)
    local values, bytes, place = { ... }, {}, 0
    for width in string.gmatch(format, '%d') do
      place = place + 1
      for power = tonumber(width) - 1, 0, -1 do bytes[#bytes + 1] = math.floor(values[place] / 256 ^ power) % 256 end
    end
    return string.char(unpack(bytes))
  end

  function struct.unpack(format, text, at)
    local values = {}
    at = at or 1
    for width in string.gmatch(format, '%d') do
      local value = 0
      for _ = 1, tonumber(width) do value, at = value * 256 + string.byte(text, at), at + 1 end
      values[#values + 1] = value
    end
    values[#values + 1] = at
    return unpack(values)
  end
end

local cmsgpack = cmsgpack
if not (cmsgpack.unpack_one and cmsgpack.unpack_limit) then
  cmsgpack = { pack = cmsgpack.pack, unpack = cmsgpack.unpack }

  -- The offset behind the value at an offset: a number, a boolean, nil, a string, an array or a map.
  local function behind(text, offset)
    local tag, at = string.byte(text, offset + 1), offset + 1
    local function length(width)
      at = at + width
      return (struct.unpack('>I' .. width, text, offset + 2))
    end
    local bytes, items = 0, 0
    if tag >= 0x80 and tag <= 0x8f then items = 2 * (tag - 0x80)
    elseif tag >= 0x90 and tag <= 0x9f then items = tag - 0x90
    elseif tag >= 0xa0 and tag <= 0xbf then bytes = tag - 0xa0
    elseif tag >= 0xc4 and tag <= 0xc6 then bytes = length(2 ^ (tag - 0xc4))
    elseif tag == 0xca or tag == 0xcb then bytes = 4 * (tag - 0xc9)
    elseif tag >= 0xcc and tag <= 0xd3 then bytes = 2 ^ (tag % 4)
    elseif tag >= 0xd9 and tag <= 0xdb then bytes = length(2 ^ (tag - 0xd9))
    elseif tag == 0xdc or tag == 0xdd then items = length(2 * (tag - 0xdb))
    elseif tag == 0xde or tag == 0xdf then items = 2 * length(2 * (tag - 0xdd))
    end
    for _ = 1, items do at = behind(text, at) end
    return at + bytes
  end

  function cmsgpack.unpack_limit(text, count, offset)
    local at = offset
    for _ = 1, count do at = behind(text, at) end
    return at == #text and -1 or at, cmsgpack.unpack(string.sub(text, offset + 1, at))
  end

  function cmsgpack.unpack_one(text, offset) return cmsgpack.unpack_limit(text, 1, offset) end
end
