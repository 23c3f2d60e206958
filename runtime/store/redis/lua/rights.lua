-- Rights: ends a script that changes actors before its first write, if its user may not run one of its commands. Redis
-- undoes nothing, so a script that is stopped halfway leaves records that the index doesn't know. Redis 6.2 can't tell.
-- It asks only for the commands that every node has always needed, so a user who lacks a rare one still works.
do
  local hasCheck, may = pcall(function() return redis.acl_check_cmd end)
  if hasCheck and may then
    -- Each command is asked about with as many arguments as it needs.
    local function lacking(names, ...)
      for at = 1, #names do
        if not may(names[at], G, ...) then return names[at] end
      end
    end
    local name = lacking({ 'DEL', 'EXISTS', 'GET', 'HGETALL', 'MGET', 'ZCARD' }) or
      lacking({ 'HDEL', 'HGET', 'HMGET', 'MSET', 'SADD', 'SREM', 'ZREM' }, '0') or
      lacking({ 'HINCRBY', 'HSET', 'ZADD', 'ZRANGEBYLEX', 'ZRANGEBYSCORE', 'ZREVRANGEBYLEX' }, '0', '0')
    if name then
      return redis.error_reply("NOPERM the user in store.url can't run this command, which commits need: " .. name)
    end
  end
end
