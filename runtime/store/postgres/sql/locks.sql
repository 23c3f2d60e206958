-- Takes the locks that rights.sql and moves.sql need. Whoever waits for a lock holds up all who come later, which here
-- are the application's calls of `submit` and the running nodes. So it waits only for a moment at a time.
do $$
begin
  set local lock_timeout = 100;
  for attempt in 1..10 loop
    begin
      -- This changes nothing. `lock table` would also lock the catalog that the view reads.
      alter view submit_right set (security_barrier);
      lock table submitter, inbox;
      -- Only this statement locks a sequence. Tools that repair sequences after a move find those that a column owns.
      alter sequence actor_serial owned by actor.serial;
      return;
    exception when lock_not_available then
      perform pg_sleep(0.3);
    end;
  end loop;
  raise 'the schema % can''t be migrated while a dump runs, or a transaction that has called submit stays open; '
    'wait for it, or end it', current_schema() using errcode = 'lock_not_available';
end $$;
