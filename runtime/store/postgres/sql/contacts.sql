-- A session says how other nodes reach its node. Older nodes replace a session and leave these columns as they are, so
-- a contact counts only for the boot that wrote it.

alter table session add column contact text, add column contact_boot text;

create function store_renew_with_contact(
  of_node text, of_boot text, ttl_ms int8, opening boolean, listed_ms int8, its_contact text
) returns json
language plpgsql as $$
declare
  renewal json := store_renew(of_node, of_boot, ttl_ms, opening, listed_ms);
begin
  if opening then update session set contact = its_contact, contact_boot = of_boot where node = of_node; end if;
  return renewal;
end $$;

create function store_sessions_with_contacts(listed_ms int8) returns json
language plpgsql as $$
begin
  return (
    select coalesce(json_agg(json_strip_nulls(json_build_object(
      'node', node, 'boot', boot, 'leaseUntilMs', lease_until, 'contact', case when contact_boot = boot then contact end
    ))), '[]')
    from session where node >= '' and lease_until + listed_ms > clock_ms()
  );
end $$;
