### Notes in summaries and reports.

safety-not-exercised = { $what }的安全性未经检验：竞争太少；请减少键数或延长持锁时间
