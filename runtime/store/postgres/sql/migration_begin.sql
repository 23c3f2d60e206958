-- Begins the transaction of a migration. The driver has set the search path to the store's schema, which may not exist
-- yet, `orrery.schema` to its name, and `orrery.migrations` to the number of those that it saw done. Nodes that start
-- together take turns here.
set local lock_timeout = '50s';
set local statement_timeout = 0;
set local client_min_messages = warning;
select pg_advisory_xact_lock(hashtext('orrery migration'), hashtext(current_setting('orrery.schema')));

do $$
declare
  seen constant int4 := current_setting('orrery.migrations');
  is_stale boolean := seen = 0 and to_regclass('store_parameter') is not null;
begin
  -- "if not exists" would need the right to create schemas even where there is one.
  if not exists (select from pg_namespace where nspname = current_setting('orrery.schema')) then
    execute format('create schema %I', current_setting('orrery.schema'));
  end if;
  if to_regclass('store_format') is not null then
    is_stale := (select migrations from store_format) <> seen;
  end if;
  if is_stale then raise 'another node has just migrated the store'; end if;
end $$;
