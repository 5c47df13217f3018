--[[
  Returns a true value if the key was set. Otherwise, also after an error, nothing was written.
]]

local function setIfFree(key, token, ttl)
  local done = redis.pcall('SET', key, token, 'PX', ttl, 'NX')
  return done and done.ok
end
