-- Journal: lines of ARGV[2] of actor ARGV[1] after number ARGV[3], at most ARGV[4], up to the one that brings them to
-- ARGV[5] bytes. Answers the number of the first, the bytes, then the lines.
local LINES_PER_READ = 8
local key = G .. 'j:' .. ARGV[1] .. ':' .. ARGV[2]
local total = tonumber(call('HGET', G .. 'n:' .. ARGV[1], ARGV[2]) or 0)
local firstKept = total - call('LLEN', key) + 1
local firstWanted = math.max(firstKept, tonumber(ARGV[3]) + 1)
local from = firstWanted - firstKept
local last, bytesMax = math.min(total - firstKept, from + tonumber(ARGV[4]) - 1), tonumber(ARGV[5])
local found = { firstWanted, 0 }
for at = from, last, LINES_PER_READ do
  for _, line in ipairs(call('LRANGE', key, at, math.min(last, at + LINES_PER_READ - 1))) do
    found[#found + 1] = line
    found[2] = found[2] + #line
    if found[2] >= bytesMax then return found end
  end
end
return found
