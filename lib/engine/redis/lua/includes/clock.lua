--[[
  Unix time in milliseconds on the node's clock. With `isOptional`, 0 where scripts may not run TIME.
]]

local function clockMs(isOptional)
  local time = (isOptional and redis.pcall or redis.call)('TIME')
  if time.err then return 0 end
  return time[1] * 1000 + math.floor(time[2] / 1000)
end
