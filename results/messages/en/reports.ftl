### Notes in summaries and reports.

safety-not-exercised = safety was not exercised in { $what }: too little contention; use fewer keys or a longer hold to test it
