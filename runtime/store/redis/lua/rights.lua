-- Rights: ends a script that changes actors before its first write, if its user may not run one of its commands. Redis
-- undoes nothing, so a script that is stopped halfway leaves records that the index doesn't know. Redis 6.2 can't tell.
do
  local hasCheck, may = pcall(function() return redis.acl_check_cmd end)
  if hasCheck and may then
    -- Each command is asked about with as many arguments as it needs.
    local function lacking(names, ...)
      for at = 1, #names do
        if not may(names[at], G, ...) then return names[at] end
      end
    end
    local name = lacking({ 'DEL', 'EXISTS', 'GET', 'HGETALL', 'HKEYS', 'INCR', 'MGET', 'ZCARD' }) or
      lacking({ 'HDEL', 'HGET', 'HMGET', 'MSET', 'RPUSH', 'SADD', 'SET', 'SREM', 'ZREM', 'ZSCORE' }, '0') or
      lacking({ 'GETRANGE', 'HINCRBY', 'HSET', 'LTRIM', 'ZADD', 'ZCOUNT', 'ZRANGE', 'ZRANGEBYLEX', 'ZRANGEBYSCORE',
        'ZREMRANGEBYRANK', 'ZREVRANGEBYLEX' }, '0', '0')
    if name then
      return redis.error_reply("NOPERM the user in store.url can't run this command, which commits need: " .. name)
    end
  end
end
