-- Labels: counts the actors of the listed labels that begin with a prefix. ARGV: prefix, the LABEL and the chunk to go
-- on with, how many labels suffice, and 'up' or 'down'. Answers the LABEL and the chunk for the next call ('': the end),
-- then each label and its count, which that call may add to.
-- Cost: about 1,000 small calls.
local prefix, from, chunk = ARGV[1], ARGV[2], ARGV[3]
local NAMES, left = math.min(200, ARGV[4] + 1), 1000
local range, bound = 'ZRANGEBYLEX', '(' .. prefix .. '\255'
if ARGV[5] == 'down' then range, bound = 'ZREVRANGEBYLEX', '[' .. prefix end
local answer = { '', '0' }
for at, name in ipairs(call(range, G .. 'l', '[' .. from, bound, 'LIMIT', 0, NAMES)) do
  if at == NAMES then
    answer[1] = name
    break
  end
  local first = name == from and chunk or '0'
  local chunks, count = call('ZRANGEBYSCORE', G .. 'd:' .. name, first, '+inf', 'LIMIT', 0, left + 1), 0
  -- Nodes of earlier versions remove labels without keeping the list.
  if #chunks == 0 and first == '0' then call('ZREM', G .. 'l', name) end
  for n = 1, math.min(#chunks, left) do count = count + call('SCARD', G .. 'p:' .. name .. ':' .. chunks[n]) end
  if count > 0 then
    answer[#answer + 1] = name
    answer[#answer + 1] = count
  end
  if #chunks > left then
    answer[1], answer[2] = name, chunks[left + 1]
    break
  end
  left = left - #chunks
end
return answer
