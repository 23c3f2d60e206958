-- A session's contact also has its node's notes, which may change with any renewal.

create or replace function store_renew_with_contact(
  of_node text, of_boot text, ttl_ms int8, opening boolean, listed_ms int8, its_contact text
) returns json
language plpgsql as $$
declare
  renewal json := store_renew(of_node, of_boot, ttl_ms, opening, listed_ms);
begin
  if renewal->>'kind' = 'live' then
    update session set contact = its_contact, contact_boot = of_boot
    where node = of_node and (opening or contact is distinct from its_contact);
  end if;
  return renewal;
end $$;
