-- Cuts all data into chunks, and returns the hash and the content of each. The content is empty if the arguments have its hash.
-- A chunk is a list in MessagePack, with four strings for each row: a head, a key, a name and a value.
local rows_max, size_max = tonumber(ARGV[1]), tonumber(ARGV[2])
local known = {}
for at = 1, #ARGV[3], 40 do known[ARGV[3]:sub(at, at + 39)] = true end

local call, byte = redis.call, string.byte
local reply, chunk, len, rows = {}, {}, 0, 0

local function check(is_within_limits)
  if not is_within_limits then error('TOOLARGE') end
end

local function flush()
  if len == 0 then return end
  rows = rows + len / 4
  check(rows <= rows_max)
  local content = cmsgpack.pack(chunk)
  local hash = redis.sha1hex(content)
  reply[#reply + 1] = hash
  reply[#reply + 1] = known[hash] and '' or content
  chunk, len = {}, 0
end

-- The end of a row's own text decides whether its chunk ends, so a new row does not shift all later chunks.
local function add(head, key, name, value, own)
  chunk[len + 1], chunk[len + 2], chunk[len + 3], chunk[len + 4] = head, key, name, value
  len = len + 4
  if len >= 4 * 64 then
    local a, b, c = byte(own, -3, -1)
    if len >= 4 * 4096 or (c and (a * 961 + b * 31 + c) % 251 == 0) then flush() end
  end
end

local function add_collection(head, kind, key)
  if kind == 'hash' or kind == 'zset' then
    local all = kind == 'hash' and call('HGETALL', key) or call('ZRANGE', key, 0, -1, 'WITHSCORES')
    for at = 1, #all, 2 do add(head, key, all[at], all[at + 1], all[at]) end
  elseif kind == 'list' or kind == 'set' then
    local all = kind == 'list' and call('LRANGE', key, 0, -1) or call('SMEMBERS', key)
    for at = 1, #all do add(head, key, '', all[at], all[at]) end
  elseif kind == 'stream' then
    for _, entry in ipairs(call('XRANGE', key, '-', '+')) do add(head, key, '', cmsgpack.pack(entry[2]), entry[1]:match('^%d+')) end
  elseif kind ~= 'none' then
    add(head, key, '', redis.sha1hex(call('DUMP', key)), key)
  end
end

local function add_database(number, has_expiries)
  call('SELECT', number)
  local keys = call('KEYS', '*')
  local heads = {[false] = number .. ' keeps ', [true] = number .. ' expires '}
  local string_heads = {[false] = heads[false] .. 'string', [true] = heads[true] .. 'string'}
  -- One call for many keys is much cheaper than one for each. It has no value for another type.
  for first = 1, #keys, 1000 do
    local values = call('MGET', unpack(keys, first, math.min(first + 999, #keys)))
    for at = 1, #values do
      local key = keys[first + at - 1]
      local expires = has_expiries and call('PTTL', key) >= 0
      if values[at] then
        add(string_heads[expires], key, '', values[at], key)
      else
        local kind = call('TYPE', key).ok
        add_collection(heads[expires] .. kind, kind, key)
        -- Small collections often have the same fields, so their keys must end the chunks.
        local a, b, c = byte(key, -3, -1)
        if c and len >= 4 * 64 and (a * 961 + b * 31 + c) % 61 == 0 then flush() end
      end
    end
  end
  flush()
end

local keyspace, key_count = call('INFO', 'keyspace'), 0
for count in keyspace:gmatch(':keys=(%d+)') do key_count = key_count + count end
check(key_count <= rows_max and tonumber(call('INFO', 'memory'):match('used_memory_dataset:(%d+)') or 0) <= size_max)
for number, expiries in keyspace:gmatch('db(%d+):keys=%d+,expires=(%d+)') do add_database(number, expiries ~= '0') end
return reply
