--[[
  Unix time in milliseconds on the node's clock.
]]

local function clockMs()
  local time = redis.call('TIME')
  return time[1] * 1000 + math.floor(time[2] / 1000)
end
