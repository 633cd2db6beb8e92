-- What exists nowhere else. Every version reads these tables, so only their records may grow.
CREATE TABLE IF NOT EXISTS outgoing (
    cmid BLOB PRIMARY KEY,
    conversation TEXT NOT NULL,
    position INTEGER NOT NULL,
    record BLOB NOT NULL
);

CREATE TABLE IF NOT EXISTS unsynced (conversation TEXT PRIMARY KEY, record BLOB NOT NULL);

-- `seq` is the message that a change is about, or NULL.
CREATE TABLE IF NOT EXISTS changes (
    key BLOB PRIMARY KEY,
    conversation TEXT NOT NULL,
    seq INTEGER,
    position INTEGER NOT NULL,
    record BLOB NOT NULL
);
CREATE INDEX IF NOT EXISTS changes_of_message ON changes (conversation, seq);
