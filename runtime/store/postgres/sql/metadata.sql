-- Lets jobs from SQL have metadata and a trace context. It locks no table.

alter function submit_check rename to submit_check_others;

create function submit_check(path text, value jsonb) returns void
language plpgsql set search_path from current as $$
begin
  if path = 'traceContext' then
    perform submit_refuse(path, 'is given as the setting orrery.trace_context');
  elsif path <> 'metadata' then
    perform submit_check_others(path, value);
  elsif jsonb_typeof(value) <> 'object' or value @? 'strict $.* ? (@.type() != "string")' then
    perform submit_refuse(path, 'must be an object of strings');
  elsif octet_length(value::text) > 8192 then
    perform submit_refuse(path, 'must be at most 8192 bytes of JSON');
  end if;
end $$;
-- Default privileges may differ from those with which the first one was made.
grant execute on function submit_check to public;

-- As in rights.sql, but it adds the trace context. Libraries send that unasked, so older versions must ignore it, and
-- they refuse unknown options. So it comes as a setting, and goes under the one key of a request that they don't read.
create or replace function submit_check_row() returns trigger
language plpgsql set search_path from current as $$
declare
  trace_context constant text := current_setting('orrery.trace_context', true);
begin
  if octet_length(trace_context) between 1 and 8192 then
    new.request := new.request::jsonb || jsonb_build_object('payload', trace_context);
  end if;
  if (select pg_has_role(relowner, 'usage') from pg_class where oid = tg_relid) then return new; end if;
  if exists (select from submit_right r where r.namespaces is not distinct from new.namespaces) then return new; end if;
  raise 'permission denied: the role % was not granted these namespaces; call submit instead', current_user
    using errcode = 'insufficient_privilege';
end $$;
