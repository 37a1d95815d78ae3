-- Wireshark knows ASAP, ENRP and RSPLIB's services, but looks for SCTP in UDP only at port 9899. This plugin finds
-- them at every port, and adds what is our own: probes, the framing of TCP, calls, labels and scope names
-- (docs/reference/formats). It does nothing unless its preference is set, as the profile RSerPool does.
local rserpool = Proto('rserpool', 'RSerPool Extensions')
local framing = Proto('rserpool_tcp', 'RSerPool over TCP')
local calls = Proto('rserpool_call', 'RSerPool Call')

rserpool.prefs.recognize = Pref.bool('Recognize RSerPool at all ports', false, 'Set by the profile RSerPool')

local sctp = Dissector.get('sctp')
local data = Dissector.get('data')
local by_ppid = DissectorTable.get('sctp.ppi')
local component_status = DissectorTable.get('udp.port'):get_dissector(2960)

local own = {
  probe = ProtoField.bytes('rserpool.probe', 'Probe'),
  scope = ProtoField.string('rserpool.scope', 'Scope name'),
  label = ProtoField.string('rserpool.label', 'Label'),
  selector = ProtoField.string('rserpool.selector', 'Label selector'),
  drain = ProtoField.string('rserpool.drain', 'Drain order'),
}
rserpool.fields = own

local function text_of(range)
  return range:string(ENC_UTF_8)
end

-- A dissector that reads behind the captured bytes throws past Lua, which then fails for all later packets.
local function is_cut_short(tvb, pinfo)
  if tvb:len() == tvb:reported_len() then return false end
  pinfo.cols.protocol = 'RSerPool'
  pinfo.cols.info = 'Cut short by the snapshot length of the capture'
  return true
end

-- Wireshark marks a malformed message itself. Returns false if the dissector does not want the message.
local function hand_to(dissector, tvb, pinfo, tree)
  if is_cut_short(tvb, pinfo) then return true end
  local ok, length = pcall(dissector.call, dissector, tvb, pinfo, tree)
  return not ok or length > 0
end

---- Datagrams ----

-- Whether the lengths of the chunks lead exactly to the end. The checksum would not do for truncated packets.
local function is_sctp(tvb, pinfo)
  local size = tvb:reported_len()
  if tvb:len() < 16 or size % 4 ~= 0 or tvb(0, 2):uint() == 0 or tvb(2, 2):uint() == 0 then return false end
  -- The parameters of a multicast announcement look like chunks, but its type and length stand in front.
  if tvb(0, 1):uint() <= 14 and tvb(2, 2):uint() == size then return false end
  local at = 12
  while at + 4 <= tvb:len() do
    local kind, length = tvb(at, 1):uint(), tvb(at + 2, 2):uint()
    if length < 4 or kind % 64 > 15 then return false end
    local is_data = (kind == 0 or kind == 64) and tvb(at + 1, 1):uint() < 16
    at = at + length + (-length) % 4
    -- An ICMP error quotes only the start of a large packet.
    if at > size and is_data and pinfo.in_error_pkt then return true end
  end
  return at == size or (at < size and tvb:len() < size)
end

local function is_component_status(tvb)
  return tvb:len() >= 8 and tvb(0, 1):uint() == 1 and tvb(2, 2):uint() == tvb:reported_len()
    and tvb(4, 4):uint() == 0x0200
end

-- A probe is a PAD chunk from port 9 to port 9 with tag 0. Release 0.1.0 sends its 2 or 4 bytes bare.
local function probe_of(tvb, pinfo)
  if tvb:len() == 20 and tvb(0, 8):bytes():tohex() == '0009000900000000' then return tvb(16) end
  local ports = { [pinfo.src_port] = true, [pinfo.dst_port] = true }
  if (tvb:len() == 2 or tvb:len() == 4) and (ports[3863] or ports[9901]) then return tvb() end
end

rserpool:register_heuristic('udp', function(tvb, pinfo, tree)
  if not rserpool.prefs.recognize then return false end
  local probe = probe_of(tvb, pinfo)
  if is_component_status(tvb) then
    hand_to(component_status, tvb, pinfo, tree)
  elseif is_sctp(tvb, pinfo) then
    hand_to(sctp, tvb, pinfo, tree)
  elseif not probe then
    return false
  end
  if probe then
    tree:add(rserpool, probe):add(own.probe, probe)
    pinfo.cols.info:clear_fence()
    pinfo.cols.info = 'Probe'
  end
  return true
end)

---- TCP ----

local frame_types = { 'DATA', 'ACK', 'HEARTBEAT', 'HEARTBEAT_ACK', 'CLOSE', 'ABORT', [0xd2] = 'Hello' }
local frame = {
  type = ProtoField.uint8('rserpool_tcp.type', 'Type', base.DEC, frame_types),
  stream = ProtoField.uint16('rserpool_tcp.stream', 'Stream'),
  ppid = ProtoField.uint32('rserpool_tcp.ppid', 'Payload protocol identifier'),
  count = ProtoField.uint32('rserpool_tcp.count', 'Messages received'),
  reason = ProtoField.string('rserpool_tcp.reason', 'Reason'),
}
framing.fields = frame

local function is_hello(tvb, at)
  return tvb:len() >= at + 8 and tvb(at, 4):uint() == 0xd2535046
end

local function frame_length(tvb, _, at)
  if is_hello(tvb, at) then return tvb(at + 6, 2):uint() end
  return 8 + tvb(at + 4, 4):uint()
end

local function dissect_frame(tvb, pinfo, tree)
  local name = frame_types[tvb(0, 1):uint()] or 'Unknown'
  local item = tree:add(framing, tvb()):append_text(', ' .. name)
  item:add(frame.type, tvb(0, 1))
  pinfo.cols.protocol = 'RSerPool'
  pinfo.cols.info = name
  if name == 'DATA' and tvb:len() > 12 then
    item:add(frame.stream, tvb(2, 2))
    item:add(frame.ppid, tvb(8, 4))
    local message = tvb(12):tvb()
    local dissector = by_ppid:get_dissector(tvb(8, 4):uint()) or data
    if not hand_to(dissector, message, pinfo, tree) then data:call(message, pinfo, tree) end
  elseif name == 'ABORT' and tvb:len() > 8 then
    item:add(frame.reason, tvb(8), text_of(tvb(8)))
  elseif name ~= 'Hello' and tvb:len() >= 12 then
    item:add(frame.count, tvb(8, 4))
  end
  pinfo.cols.info:append(' ')
  pinfo.cols.info:fence()
  return tvb:len()
end

function framing.dissector(tvb, pinfo, tree)
  pinfo.cols.info:clear()
  if not is_cut_short(tvb, pinfo) then dissect_tcp_pdus(tvb, tree, 8, frame_length, dissect_frame) end
  return tvb:len()
end

framing:register_heuristic('tcp', function(tvb, pinfo, tree)
  if not rserpool.prefs.recognize or not is_hello(tvb, 0) then return false end
  pinfo.conversation = framing
  framing.dissector(tvb, pinfo, tree)
  return true
end)

---- Calls ----

local call = {
  type = ProtoField.string('rserpool_call.type', 'Type'),
  id = ProtoField.uint64('rserpool_call.id', 'Call'),
  method = ProtoField.string('rserpool_call.method', 'Method'),
  head = ProtoField.string('rserpool_call.head', 'Head'),
  value = ProtoField.string('rserpool_call.value', 'Value'),
  cookie = ProtoField.bytes('rserpool_call.cookie', 'Cookie'),
}
calls.fields = call

local short_forms = {
  { type = 'call', numbers = 5, parts = { 'method', 'key', 'value' } },
  { type = 'result', numbers = 2, parts = { 'cookie', 'value' } },
}
local call_types = {}
for name in ('hello call take cancel open release part end result item error working welcome cookie away leaving pull')
  :gmatch('%a+') do
  call_types[name] = true
end

-- Both readers return the type, the call's number, and parts as { offset, length }; nil for other messages.
local function read_short(raw)
  local form, at = short_forms[raw:byte(1)], 1
  if not form then return nil end
  local function leb128()
    local number = 0
    for digit = 0, 7 do
      at = at + 1
      local byte = raw:byte(at) or 128
      number = number + byte % 128 * 128 ^ digit
      if byte < 128 then return math.floor(number) end
    end
    at = #raw + 1
    return 0
  end
  local message = { type = form.type, id = leb128() }
  for _ = 2, form.numbers do leb128() end
  for _, name in ipairs(form.parts) do
    local length = leb128()
    if at + length > #raw then return nil end
    message[name] = { at, length }
    at = at + length
  end
  return at == #raw and message or nil
end

local function read_json(raw)
  local head = raw:match('^{[^\n]*')
  local type = head and head:match('"type":"(%a+)"')
  if not call_types[type] then return nil end
  local cookie_bytes = tonumber(head:match('[{,]"cookie":(%d+)')) or 0
  if cookie_bytes > #raw - #head then return nil end
  local message = { type = type, id = tonumber(head:match('[{,]"id":(%d+)')), head = { 0, #head } }
  local method_at, method = head:match('[{,]"method":"()([^"]*)')
  message.method = method and { method_at - 1, #method }
  message.cookie = { #raw - cookie_bytes, cookie_bytes }
  if not head:find('"bytes":true', 1, true) then message.value = { #head + 1, #raw - #head - 1 - cookie_bytes } end
  return message
end

function calls.dissector(tvb, pinfo, tree)
  if not rserpool.prefs.recognize or tvb:len() == 0 then return 0 end
  local raw = tvb:raw()
  local message = read_short(raw) or read_json(raw)
  if not message then return 0 end
  local item, summary = tree:add(calls, tvb()), { message.type, message.id }
  item:add(call.type, message.type)
  if message.id then item:add(call.id, UInt64(message.id)) end
  for _, name in ipairs({ 'head', 'method', 'value', 'cookie' }) do
    local place = message[name]
    local range = place and place[2] > 0 and tvb(place[1], place[2])
    if range and name == 'cookie' then
      item:add(call.cookie, range)
    elseif range then
      item:add(call[name], range, text_of(range))
      if name == 'method' then table.insert(summary, text_of(range)) end
    end
  end
  pinfo.cols.protocol = 'Call'
  pinfo.cols.info = table.concat(summary, ' ') .. ' '
  return tvb:len()
end

by_ppid:add(0, calls)

---- Parameters that extend ASAP and ENRP ----

local texts = { [0x8041] = own.scope, [0x8042] = own.label, [0x8043] = own.selector, [0x8045] = own.drain }
local unknown_values = { Field.new('asap.parameter_value'), Field.new('enrp.parameter_value') }
local parameter_types = { Field.new('asap.parameter_type'), Field.new('enrp.parameter_type') }

-- Wireshark's own dissectors show their values as bytes, each four bytes behind its type.
function rserpool.dissector(_, _, tree)
  if not rserpool.prefs.recognize then return end
  local item
  for protocol, values in ipairs(unknown_values) do
    for _, value in ipairs({ values() }) do
      for _, type in ipairs({ parameter_types[protocol]() }) do
        local field = type.offset + 4 == value.offset and type.source == value.source and texts[type.value]
        if field and value.len > 0 then
          item = item or tree:add(rserpool)
          for line in text_of(value.range):gmatch('[^\n\0]+') do item:add(field, value.range, line) end
        end
      end
    end
  end
end

register_postdissector(rserpool)
