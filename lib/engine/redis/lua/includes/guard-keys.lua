--[[
  For the fast paths of acquires: the number of the guard's keys at the end of `keys`, if the guard has nothing to do
  or report. Otherwise nil.
]]

local function countIdleGuardKeys(keys, args)
  if args[4] == 'off' then return 0 end
  if args[4] ~= 'auto' then return nil end
  local marker, full = redis.pcall('GET', keys[#keys - 1]), redis.pcall('GET', keys[#keys])
  if type(marker) ~= 'string' or string.sub(marker, 1, #args[5]) ~= args[5] then return nil end
  return (not full or type(full) == 'string' and string.sub(full, -6) ~= '|drain') and 2 or nil
end
